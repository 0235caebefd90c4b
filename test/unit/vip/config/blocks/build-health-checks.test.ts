import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadText } from '../../../../support/config-files.ts';

for (const [port, line, expected] of [
  [0, '', ['the check of 10.0.0.2 has no port']],
  [0, 'connect_port 80', []],
  [80, '', []],
] as const) {
  test(`warnings for TCP_CHECK { ${line} } of a real server with port ${port}`, async () => {
    const { diagnostics } = await loadText(`virtual_server fwmark 1 {
      lb_algo rr
      lb_kind DR
      real_server 10.0.0.2 ${port} {
        TCP_CHECK {
          ${line}
        }
      }
    }`);
    const warnings = diagnostics.filter(({ severity }) => severity === 'warning');
    assert.deepEqual(
      warnings.map(({ what }) => what),
      expected,
    );
  });
}
