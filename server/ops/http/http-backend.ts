import type { Counter } from '../../metrics/metric.ts';
import type { CommandHost } from '../admin/command-host.ts';
import type { Blame } from '../blame/blame.ts';
import type { PrometheusExposition } from '../prometheus/prometheus.ts';
import type { ApiBackend } from './api/api-backend.ts';
import type { BackupBackend } from './backup-route.ts';
import type { Users } from './caller-access.ts';
import type { HealthCheck } from './readiness.ts';
import type { VitalsSource } from './vitals-route.ts';

/** What HTTP requests need from the server. It is another object while the data is loaded. */
export interface HttpBackend {
  /** The conditions under which clients should be sent to this server. */
  readiness(): readonly HealthCheck[];
  /** All metrics in the format of Prometheus. */
  readonly metrics: Pick<PrometheusExposition, 'contentType' | 'render'>;
  /** Connections without TLS to a port of the AdminServer that accepts TLS, too. */
  readonly insecureAdminCount: Pick<Counter, 'add'>;
  /** Executes the commands of the AdminServer. */
  readonly commands: CommandHost;
  readonly vitals: VitalsSource;
  /** Knows who holds, watches and has written a znode; null while the data is loaded. */
  readonly blame: Blame | null;
  /** Null while the data is loaded, when only the token authorizes. */
  readonly authorization: Users | null;
  /** Null while the data is loaded. */
  readonly api: ApiBackend | null;
  /** Null while the data is loaded. */
  readonly backups: BackupBackend | null;
}
