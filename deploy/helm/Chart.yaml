apiVersion: v2
name: okapi
description: An ensemble of Okapi, a coordination server that ZooKeeper clients use unchanged.
type: application
version: 0.6.0
appVersion: 0.6.0
