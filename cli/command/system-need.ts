import { type AnyArguments, dashed, type SystemNeed } from './command.ts';

const NAMES: Readonly<Record<string, string>> = { win32: 'Windows', darwin: 'macOS' };

/**
 * Returns why a command cannot run on a system, with the remedy; null if it can.
 *
 * @param platform a value of `process.platform`
 */
export function refusalOn(platform: string, need: SystemNeed, args: AnyArguments): string | null {
  const { system, feature, remedy, exceptWith } = need;
  if (system === 'Linux' ? platform === 'linux' : platform !== 'win32') return null;
  if (exceptWith !== undefined && args[exceptWith]) return null;
  const exception = exceptWith === undefined ? '' : `, except with ${dashed(exceptWith)}`;
  return `not available on ${NAMES[platform] ?? platform}${exception}: it needs ${feature}; ${remedy}`;
}
