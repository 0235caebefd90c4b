# Other names of values, each with its path in values.yaml. values.schema.json has them, too.

# Bitnami's chart.
tickTime: [config, tickTime]
initLimit: [config, initLimit]
syncLimit: [config, syncLimit]
preAllocSize: [config, preAllocSize]
snapCount: [config, snapCount]
maxClientCnxns: [config, maxClientCnxns]
maxSessionTimeout: [config, maxSessionTimeout]
fourlwCommandsWhitelist: [config, 4lw.commands.whitelist]
autopurge.purgeInterval: [config, autopurge.purgeInterval]
autopurge.snapRetainCount: [config, autopurge.snapRetainCount]

# Charts of applications, which read these values themselves. For them, the schema also accepts an
# empty `url`, and an `auth` that is not enabled.
port: [service, ports, client]
service.port: [service, ports, client]

# CloudPirates' chart.
serverIdOffset: [minServerId]
image.imagePullPolicy: [image, pullPolicy]
podDisruptionBudget.enabled: [pdb, create]
podDisruptionBudget.maxUnavailable: [pdb, maxUnavailable]
podDisruptionBudget.minAvailable: [pdb, minAvailable]
extraObjects: [extraDeploy]
