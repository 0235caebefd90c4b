import { isDeepStrictEqual } from 'node:util';
import { ConfigError, type ParsedConfig } from './config.ts';
import type { Config } from './config-type.ts';
import { isAboutMembers } from './dynamic-config.ts';
import { type GivenSetting, HIDDEN, isSecretName } from './given-settings.ts';
import { findKey, type KnownKey } from './keys/keys.ts';
import type { Setting } from './setting.ts';

/** A key whose value in the files is not the one in use. A value is null if it is the default. */
export type SettingChange = {
  readonly key: KnownKey;
  /** The name of the key, or of the member of its family. */
  readonly name: string;
  readonly from: string | null;
  readonly to: string | null;
  readonly needsRestart: boolean;
};

/** What a reload would do. */
export type ReloadPlan = {
  readonly changes: readonly SettingChange[];
  /** Makes the changes that need no restart. */
  readonly apply: () => void;
};

/** Keys that a server moves from zoo.cfg into its server line; see `withDynamicFile`. */
const CLIENT_ADDRESS = /^(secureC|c)lientPort(Address)?$/;

/**
 * The configuration of a running server: that of its start, with the latest values of the keys that
 * reload. A value that is derived from both kinds of keys therefore never anticipates a restart.
 */
export class RunningConfig {
  readonly #config: Config;
  #current: ParsedConfig;

  /** @param start its `config` is the object that the server uses, and that a plan changes */
  constructor(start: ParsedConfig) {
    this.#config = start.config;
    // `start.config` also has what other files have added, such as `myid`.
    this.#current = start.withReloaded(start.settings.reloadable);
  }

  /** Compares valid files with the running server. An earlier plan must not be applied any more. */
  plan(files: ParsedConfig): ReloadPlan {
    const next = this.#nextFor(files);
    const [running, reloaded] = [this.#current.settings.effective, next.settings.effective];
    const wanted = files.settings.effective;
    const rewritesFile = this.#config.ensemble !== null && this.#config.reconfigEnabled;
    const changes = [...new Map([...running, ...wanted])].flatMap(([name, { key }]) => {
      const [from = null, to = null] = [running.get(name)?.text, wanted.get(name)?.text];
      const isOwnEdit = isAboutMembers(name) || (to === null && CLIENT_ADDRESS.test(name));
      if (from === to || (rewritesFile && isOwnEdit)) return [];
      const shown = (text: string | null): string | null =>
        text && (isSecretName(name) ? HIDDEN : text);
      const needsRestart = (reloaded.get(name)?.text ?? null) !== to;
      return { key, name, from: shown(from), to: shown(to), needsRestart };
    });
    return { changes, apply: () => this.#apply(next, files) };
  }

  #nextFor({ settings }: ParsedConfig): ParsedConfig {
    try {
      return this.#current.withReloaded(settings.reloadable);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // It is below the `minSessionTimeout` in use, so it waits for the restart, too.
      const isHeld = ({ key }: Setting): boolean => key.name === 'maxSessionTimeout';
      return this.#current.withReloaded([
        ...settings.reloadable.filter((it) => !isHeld(it)),
        ...this.#current.settings.reloadable.filter(isHeld),
      ]);
    }
  }

  #apply(next: ParsedConfig, files: ParsedConfig): void {
    const config = this.#config;
    const longestMs = longestSessionTimeoutMs(config);
    assignChanges(config, this.#current.config, next.config);
    const given = [
      ...config.given.filter((it) => !reloads(it)),
      ...files.config.given.filter(reloads),
    ];
    Object.assign(config, { given } satisfies Partial<Config>);
    if (longestMs > config.maxSessionTimeoutMs) {
      Object.assign(config, { earlierMaxSessionTimeoutMs: longestMs } satisfies Partial<Config>);
    }
    this.#current = next;
  }
}

/** Returns the longest timeout that a session can have got from this server. */
export function longestSessionTimeoutMs({
  maxSessionTimeoutMs,
  earlierMaxSessionTimeoutMs = 0,
}: Pick<Config, 'maxSessionTimeoutMs' | 'earlierMaxSessionTimeoutMs'>): number {
  return Math.max(maxSessionTimeoutMs, earlierMaxSessionTimeoutMs);
}

function reloads({ name }: GivenSetting): boolean {
  return findKey(name.replace(/^zookeeper\./, ''))?.reloads === true;
}

type Part = Record<string, unknown>;

/** Keeps the nested objects of `target`, because parts of the server refer to them. */
function assignChanges(target: Part, before: Part, after: Part): void {
  for (const [name, value] of Object.entries(after)) {
    const old = before[name];
    if (isDeepStrictEqual(old, value)) continue;
    if (isPart(old) && isPart(value)) assignChanges(target[name] as Part, old, value);
    else target[name] = value;
  }
}

function isPart(value: unknown): value is Part {
  return value?.constructor === Object;
}
