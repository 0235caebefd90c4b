import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachineFacts } from '../../../vip/machine/machine-facts.ts';
import { usableConfig } from '../../../vip/machine/usable-config.ts';
import { loadText } from '../../support/config-files.ts';

const FACTS: MachineFacts = {
  addresses: async () => [],
  interfaces: async () => [],
  sysctl: async () => null,
  file: async () => ({ isFolder: false, mode: 0o755, uid: 0, gid: 0, start: '#!/bin/sh\n' }),
  realPath: async (path) => (path.startsWith('/missing') ? null : path),
  hasUser: async () => true,
};

test('programs that cannot run are left out', async () => {
  const { config } = await loadText(`vrrp_script good {\n script "/good"\n }
    vrrp_script bad {\n script "/missing"\n }
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 1
      track_script {\n good\n bad\n }
      notify_master "/good"
      notify_backup "/missing/too"
    }
    virtual_server 10.0.0.1 80 {
      protocol TCP
      quorum_up "/missing"
      real_server 10.0.0.2 80 {
        notify_up "/good"
        notify_down "/missing"
        MISC_CHECK {\n misc_path "/missing"\n }
        MISC_CHECK {\n misc_path "/good"\n }
      }
    }`);
  const usable = await usableConfig(config, { facts: FACTS, searchPath: '/bin' });
  assert.deepEqual(
    usable.checks.map(({ name }) => name),
    ['good'],
  );
  const { master, backup } = usable.instances[0]!.notify;
  assert.deepEqual([master?.text, backup], ['/good', null]);
  const [service] = usable.virtualServers;
  const { notifyUp, notifyDown, checks } = service!.realServers[0]!;
  assert.deepEqual([service!.quorumUp, notifyUp?.text, notifyDown], [null, '/good', null]);
  assert.equal(checks.length, 1);
});
