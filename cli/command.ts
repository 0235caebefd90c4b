import type { ConfigArguments, SystemProperties } from '../server/config/config.ts';
import type { ClientTool } from './node/client-tool.ts';
import type { Address } from './status/member.ts';
import type { Tool, ToolArguments } from './tool/tool.ts';
import type { VipTool } from './vip/vip-tool.ts';

/** A parsed command line. */
export type Command =
  | {
      readonly kind: 'server';
      readonly source: ConfigSource;
      readonly systemProperties: SystemProperties;
      /** Format of the log; absent: text on a terminal, otherwise JSON. */
      readonly logFormat?: 'json' | 'text';
    }
  | {
      readonly kind: 'status';
      readonly host: string;
      readonly port: number;
      /** File that says how to connect; absent if the option is not given. */
      readonly clientConfiguration?: string;
    }
  | MembersCommand
  /** Starts or stops a server of this machine. */
  | { readonly kind: 'control'; readonly name: string; readonly args: ToolArguments }
  /** Loads a running server, and measures it. */
  | { readonly kind: 'bench'; readonly args: ToolArguments }
  /** Holds virtual addresses. */
  | { readonly kind: 'agent'; readonly args: ToolArguments }
  | { readonly kind: 'tool'; readonly tool: Tool; readonly args: ToolArguments }
  | { readonly kind: 'client'; readonly tool: ClientTool; readonly args: ToolArguments }
  | { readonly kind: 'vip'; readonly tool: VipTool; readonly args: ToolArguments }
  | {
      readonly kind: 'container';
      readonly action: ContainerAction;
      /** Path or name of zoo.cfg; null for that of the image. */
      readonly configFile: string | null;
    }
  | { readonly kind: 'version' }
  | { readonly kind: 'help'; readonly text: string }
  /** An invalid command line; `message` contains the reason and the correct form. */
  | { readonly kind: 'invalid'; readonly message: string };

/** `okapi status` for several servers, or with options. */
export type MembersCommand = {
  readonly kind: 'members';
  /** Addresses, or the path of a configuration file; null for the server of this machine. */
  readonly servers: readonly Address[] | string | null;
  /** Whether a single server stands for its ensemble. */
  readonly showsAll: boolean;
  readonly systemProperties: SystemProperties;
  /** File that says how to connect; absent if the option is not given. */
  readonly clientConfiguration?: string;
  readonly isJson: boolean;
  /** Interval of repetitions; null if there are none. */
  readonly watchMs: number | null;
};

/** What `okapi container-start` does: start the server, or tell about the container. */
export type ContainerAction = 'start' | 'prepare' | 'node-options' | 'status' | 'live';

/** Source of a server's configuration. */
export type ConfigSource =
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'arguments'; readonly arguments: ConfigArguments }
  | { readonly kind: 'quickStart' };

/** @param help the command whose help explains more; empty for the general help */
export function invalid(message: string, help: string = ''): Command {
  const rest =
    help === ''
      ? 'okapi --help lists the commands.'
      : `okapi ${help} --help describes the command.`;
  return { kind: 'invalid', message: `${message}\n\n${rest}` };
}
