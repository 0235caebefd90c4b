# pnpm ignores `workspaces` in package.json, and would look for jute-ts in the public registry.
packages: [client, protocol/jute-ts]
# pnpm 9 reads this from package.json.
overrides:
  jute-ts: workspace:*
# All have prebuilt binaries.
allowBuilds:
  koffi: false
  lmdb: false
  msgpackr-extract: false
