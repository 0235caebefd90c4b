import { nearestName } from '../../../lib/nearest-name.ts';
import type { SyncGroup, VrrpInstance } from '../model.ts';
import type { Section } from '../section.ts';
import { type Definitions, readTrackers } from '../values/read-trackers.ts';
import type { GlobalDefaults } from './build-global.ts';
import { readNotify } from './build-instance.ts';

/** Returns the group of a block `vrrp_sync_group`; null if none of its instances exists. */
export function buildSyncGroup(
  section: Section,
  options: {
    readonly defaults: GlobalDefaults;
    readonly definitions: Definitions;
    readonly index: number;
    readonly instances: readonly VrrpInstance[];
  },
): SyncGroup | null {
  const { diagnostics, place } = section;
  const { defaults, definitions, index, instances } = options;
  const [name = ''] = section.values;
  const names = instances.map((it) => it.name);
  const members: string[] = [];
  for (const { text: word, place: at } of section.listWords('group')) {
    if (names.includes(word)) {
      members.push(word);
      continue;
    }
    const meant = nearestName(word, names);
    diagnostics.warn(at, {
      what: `vrrp_sync_group ${name} contains ${word}, which is no instance that runs`,
      instead: 'the group has only the others',
      remedy: meant === undefined ? 'remove it' : `did you mean ${meant}?`,
    });
  }
  if (members.length === 0) {
    diagnostics.warn(place, {
      what: `vrrp_sync_group ${name} has no instance`,
      instead: 'there is no such group',
      remedy: 'list its instances in group { }',
    });
    return null;
  }
  return {
    name,
    members,
    trackers: readTrackers(section, { definitions, index, diagnostics }),
    notify: readNotify(section, defaults.scriptUser),
    smtpAlert: section.flag('smtp_alert') ?? defaults.smtpAlertVrrp,
    notifiesPriority: section.flag('notify_priority_changes'),
    place,
  };
}
