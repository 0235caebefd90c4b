import { parseConnectString } from '../../../client/connect-string.ts';
import {
  type Member,
  MemberSampler,
  type Members,
  type NoReport,
} from '../../../health/activity/member-sampler.ts';
import type { EnsembleHints } from '../../../health/learned-ensemble.ts';
import { type RefusalParts, refusalIn } from '../../../server/ops/http/refusal-header.ts';
import { DEFAULT_SERVER, type Target } from '../../command/context.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';
import { GIVE_TOKEN, refusalWords, remedyWords } from '../../connect/login/refusal-words.ts';

type SampledTarget = Pick<Target, 'connectString' | 'auth' | 'http' | 'servers'>;

/** Describes what the commands that use a survey need. */
export const NEEDS_ADMIN: string =
  'The full report requires Okapi servers and the admin token, which the command finds on a ' +
  'member’s machine. Elsewhere, pass --token-file, or --auth as the super user. Otherwise, the ' +
  'command shows what the four-letter words in 4lw.commands.whitelist provide, and notes what ' +
  'is missing.';

/** A survey of the servers that a command names, with the credentials of that command. */
export class TargetSampler extends MemberSampler {
  readonly #hints: EnsembleHints;

  constructor(target: SampledTarget) {
    super({
      servers: target.servers,
      askReport: (member, path) => askReport(target, member, path),
    });
    this.#hints = hintsOf(target);
  }

  override findMembers(): Promise<Members> {
    return super.findMembers(this.#hints);
  }

  /** Like {@link findMembers}. @throws CommandError if no member serves */
  async findServing(): Promise<Members> {
    return ifAnyServes(await this.findMembers());
  }
}

/** Returns its argument. @throws CommandError if no member serves */
export function ifAnyServes(members: Members): Members {
  if (members.serving.length > 0) return members;
  const problems = members.absent.map(({ name, problem }) => `${name}: ${problem}`);
  throw new CommandError(`no server serves clients: ${problems.join('; ')}; check --server`);
}

/** Returns the servers that a command names. */
export function hintsOf({ connectString }: Pick<Target, 'connectString'>): EnsembleHints {
  return { named: parseConnectString(connectString ?? DEFAULT_SERVER).endpoints };
}

/** @throws InvocationError if the credentials cannot be read */
async function askReport(
  target: SampledTarget,
  { name }: Member,
  path: string,
): Promise<string | NoReport> {
  try {
    const answer = await target.http('GET', path, name);
    const { status, text } = answer;
    if (status === 200) return text;
    if (status !== 401 && status !== 403)
      return { remedy: `${name} answers ${status}: ${text.trim()}`, isFinal: false };
    const reason = text.trim().split(/[;,]/)[0]!;
    return noReportOf(
      refusalIn(answer.headers ?? {}) ?? { code: 'REFUSED', reason, offersPassword: true },
    );
  } catch (error) {
    if (error instanceof CommandError) return { remedy: error.message, isFinal: false };
    // Such a login is for sessions only.
    const isSasl = /^(sasl|kerberos)\b/.test(target.auth ?? '');
    if (error instanceof InvocationError && isSasl) return { remedy: GIVE_TOKEN, isFinal: true };
    throw error;
  }
}

function noReportOf(parts: RefusalParts): NoReport {
  const { code } = parts;
  const hasReason = code === 'REFUSED' || code === 'NO_LOCAL_TOKEN';
  const remedy = hasReason ? refusalWords(parts) : remedyWords(parts);
  // Each member of a machine has its own token file, and one remedy applies to all.
  return { remedy, isFinal: true, ...(code === 'NO_LOCAL_TOKEN' ? { cause: code } : {}) };
}
