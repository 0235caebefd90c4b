/** Plans the start of a container whose files are in a temporary directory. */
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import {
  type ContainerPlan,
  planContainer,
} from '../../../../../cli/run/container/container-plan.ts';
import { readVariables } from '../../../../../cli/run/container/image-variables.ts';
import { findContainer } from '../../../../../cli/run/container/io/find-container.ts';
import { readTextFile } from '../../../../../server/io/text-file.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

export type Texts = Readonly<Record<string, string>>;

export type PlannedContainer = ContainerPlan & {
  readonly image: string;
  readonly configFile: string;
  /** Sorted lines of a new zoo.cfg. */
  readonly lines: readonly string[];
};

/**
 * Returns the plan. `%` in variables and files stands for the root; results and errors lack it.
 *
 * @param files folders (`name/`), links (`name -> target`) and files (`name`, or `name: text`)
 */
export async function planOf(
  environment: Texts,
  files: readonly string[] = [],
  hostname = 'c0ffee',
): Promise<PlannedContainer> {
  const temp = await makeTempDir('plan');
  const root = temp.path;
  const readText = async (file: string) => await readTextFile(file);
  try {
    for (const entry of files) {
      const [name = '', mark, text = ''] = entry.replaceAll('%', root).split(/(: | -> )(.*)/s);
      const file = path.join(root, name);
      await mkdir(name.endsWith('/') ? file : path.dirname(file), { recursive: true });
      if (mark === ' -> ') await symlink(text, file);
      else if (!name.endsWith('/')) await writeFile(file, text);
    }
    const given = JSON.parse(JSON.stringify(environment).replaceAll('%', root));
    const variables = await readVariables(given, readText);
    const facts = await findContainer(variables, root, null);
    const plan = await planContainer({ ...facts, hostname }, (dir) => readText(`${dir}/myid`));
    const lines = plan.config?.trimEnd().split('\n').sort() ?? [];
    const all = { ...plan, image: facts.image, configFile: facts.configFile, lines };
    const { systemProperties } = plan;
    return { ...JSON.parse(JSON.stringify(all).replaceAll(root, '')), systemProperties };
  } catch (error) {
    (error as Error).message = (error as Error).message.replaceAll(root, '');
    throw error;
  } finally {
    await temp.remove();
  }
}

/** Returns the sorted lines of a file, in which `lines` replace those of their keys. */
export function linesWith(file: string, lines: readonly string[]): readonly string[] {
  const keys = new Set(lines.map((line) => line.split('=')[0]));
  const others = file
    .trimEnd()
    .split('\n')
    .filter((line) => !keys.has(line.split('=')[0]));
  return [...others, ...lines].sort();
}
