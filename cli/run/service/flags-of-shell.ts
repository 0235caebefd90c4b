import { Findings } from '../../../config/config-error.ts';
import type { EnvironmentPorts } from '../../../config/flags/environment-files.ts';
import { findJvmFlags } from '../../../config/flags/jvm-flags.ts';
import type { GivenSetting } from '../../../config/given-settings.ts';
import { findKey } from '../../../config/keys/keys.ts';
import { isInUse, isProtection } from '../../../config/protection.ts';
import { CommandError } from '../../command/exit.ts';

/**
 * Checks that a service is as protected as a server in this shell. A unit receives neither
 * JVMFLAGS nor ZOOCFGDIR, and must not contain their values, because every user can read it.
 *
 * @param given the lines of the configuration file
 * @throws CommandError if a protection depends on the environment
 */
export async function checkFlagsOfShell(
  configFile: string,
  given: readonly GivenSetting[],
  ports: EnvironmentPorts,
): Promise<void> {
  const keyOf = ({ name }: { readonly name: string }): string => name.replace(/^zookeeper\./, '');
  const unitPorts = { ...ports, environmentVariable: () => undefined };
  const ofUnit = await findJvmFlags(configFile, unitPorts, new Findings());
  const ofShell = await findJvmFlags(configFile, ports, new Findings());
  const settings = [...given, ...ofShell].map(({ name, value }) => ({ name, text: value }));
  const lost = ofShell.filter(
    (flag) =>
      flag.isCertain &&
      isProtection(flag) &&
      isInUse(findKey(keyOf(flag))!, settings, { hasStoredMembers: true }) &&
      !given.some((it) => keyOf(it) === keyOf(flag)) &&
      !ofUnit.some((it) => it.name === flag.name && it.value === flag.value && it.isCertain),
  );
  if (lost.length === 0) return;
  const lines = lost.map(
    (flag) =>
      `${flag.source}: the service would run without -D${flag.name}: it does not receive the variables of this shell; set ${keyOf(flag)} in ${configFile}`,
  );
  throw new CommandError(lines.join('\n'));
}
