import {
  type Labels,
  labelledGauge,
  type MetricFamily,
  singleValue,
} from '../../server/metrics/metric-family.ts';
import type { UnitFacts, VipFacts } from '../../vip/agent-services.ts';
import { type ServerReport, serverName } from '../../vip/balancer/service.ts';
import type { ServerCounts } from '../../vip/ensemble-watch.ts';
import { STATE_WORDS } from '../../vip/notify/notification.ts';

const STATES = Object.keys(STATE_WORDS) as readonly (keyof typeof STATE_WORDS)[];

type Samples = readonly (readonly [Labels, number])[];

/** Returns the metrics of `okapi vip`. */
export function vipFamilies(
  { units, checks, virtualServers }: VipFacts,
  ensemble: ServerCounts & { readonly spareCount: number | null },
): readonly MetricFamily[] {
  const perInstance = (read: (unit: UnitFacts) => number, labels: Labels = {}): Samples =>
    units.flatMap((unit) =>
      unit.instances.map((name) => [{ name, ...labels }, read(unit)] as const),
    );
  const perState = (read: (unit: UnitFacts, state: (typeof STATES)[number]) => number): Samples =>
    STATES.flatMap((state) => perInstance((unit) => read(unit, state), { state }));
  const perServer = (read: (server: ServerReport) => number): Samples =>
    virtualServers.flatMap((service) =>
      service.servers.map((server) => {
        const names = [serverName(service, service), serverName(server, service)];
        return [{ virtual_server: names[0]!, real_server: names[1]! }, read(server)] as const;
      }),
    );
  const changes = perState((unit, state) => unit.changeCounts.get(state) ?? 0);
  return [
    labelledGauge(
      'okapi_vip_state',
      '1 for the state of each vrrp_instance on this machine; master holds the addresses.',
      perState((unit, state) => (unit.state === state ? 1 : 0)),
    ),
    {
      ...labelledGauge('okapi_vip_changes_total', 'Changes to each state.', changes),
      type: 'counter',
    },
    labelledGauge(
      'okapi_vip_priority',
      'Priority with the weights of all checks; 0 while out of service.',
      perInstance(({ priority }) => priority),
    ),
    labelledGauge(
      'okapi_vip_epoch',
      'Number of holders so far, as this machine knows it.',
      perInstance(({ epoch }) => epoch),
    ),
    labelledGauge(
      'okapi_vip_problems',
      'Failed checks, mistakes in the configuration and other problems; okapi vip status lists them.',
      perInstance(({ problemCount }) => problemCount),
    ),
    labelledGauge(
      'okapi_vip_kernel_fault',
      '1 while the instance is in FAULT because the kernel refuses the fence or an address.',
      (['fence', 'address'] as const).flatMap((cause) =>
        perInstance(({ kernelFault }) => (kernelFault === cause ? 1 : 0), { cause }),
      ),
    ),
    labelledGauge(
      'okapi_vip_check',
      'Last result of each check: 1 good, 0 failed; for a file its number.',
      checks.map(({ kind, name, reading }) => [{ kind, name }, Number(reading)]),
    ),
    labelledGauge(
      'okapi_vip_real_server_up',
      '1 while a real server passes its checks, otherwise 0.',
      perServer(({ state }) => (state === 'down' ? 0 : 1)),
    ),
    labelledGauge(
      'okapi_vip_real_server_weight',
      'Present weight of a real server; 0 if it gets no connections.',
      perServer(({ weight }) => weight),
    ),
    singleValue(
      'okapi_vip_ensemble_connected_servers',
      'gauge',
      'Servers of the ensemble that reply to this machine.',
      ensemble.connected,
    ),
    ...(ensemble.spareCount === null
      ? []
      : [
          singleValue(
            'okapi_vip_ensemble_spare_servers',
            'gauge',
            'Servers that may still fail before nobody holds an address.',
            ensemble.spareCount,
          ),
        ]),
  ];
}
