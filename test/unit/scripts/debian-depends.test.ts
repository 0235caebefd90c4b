import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unmetNeeds } from '../../../scripts/release/debian-package.ts';

test('unmetNeeds finds libraries that the Debian package does not depend on', () => {
  const lines = ['libc.so.6', 'libz.so.1', 'ld-linux-aarch64.so.1'].map(
    (name) => ` 0x0000000000000001 (NEEDED)             Shared library: [${name}]`,
  );
  assert.deepEqual(unmetNeeds(lines.join('\n')), ['libz.so.1']);
});

test('unmetNeeds finds symbol versions that are newer or unknown', () => {
  const met = ['GLIBC_2.4', 'GLIBC_2.34', 'GLIBCXX_3.4', 'CXXABI_1.3.9', 'GCC_3.0'];
  const unmet = ['GLIBC_2.35', 'GLIBC_ABI_DT_RELR', 'GLIBCXX_3.4.30', 'GCC_12.0.0', 'ALSA_0.9'];
  const lines = [...met, ...unmet].map(
    (name) => `  0x0010:   Name: ${name}  Flags: none  Version: 9`,
  );
  assert.deepEqual(unmetNeeds(lines.join('\n')), unmet);
});
