/**
 * Providers that create their ephemeral znodes and its parents again as soon as these vanish, a
 * consumer that lists them, and an operator who deletes the whole registry now and then.
 */
import { CreateMode, ErrorCode, isZkError, type OkapiClient } from '../../../../client/index.ts';
import { drawDepth, drawName, MAX_DEPTH } from '../../../support/shapes.ts';
import { checkStat, toNumber, toStat, wrongStat } from '../checks/stat.ts';
import { checkValue, type ValueRule, valueAt, valueRule } from '../checks/value.ts';
import { Violation } from '../checks/violation.ts';
import { actors, insist, read, repeat, type Stage } from '../stage.ts';

export const REGISTRY = '/soak-registry';
const CLIENT_COUNT = 3;
const RECORD_COUNT = 12;
const { NODEEXISTS, NONODE, NOTEMPTY } = ErrorCode;

export async function registries(stage: Stage): Promise<void> {
  const { random } = stage;
  const names = (count: number): string[] => Array.from({ length: count }, () => drawName(random));
  const parent = [REGISTRY, ...names(drawDepth(random, MAX_DEPTH - 2))].join('/');
  const records = new Map(
    names(RECORD_COUNT).map((name) => [name, valueRule(`${parent}/${name}`, 512)]),
  );
  const rules = [...records.values()];
  const clients = Array.from({ length: CLIENT_COUNT }, () => stage.openClient());
  const operator = stage.openClient();
  await Promise.all([
    actors(rules.length, (index) => provide(stage, clients[index % CLIENT_COUNT]!, rules[index]!)),
    repeat(stage, 20, () => consume(stage, operator, parent, records)),
    repeat(stage, 1000, async () => {
      await unless(
        [NOTEMPTY],
        insist(operator, () => operator.deleteRecursive(REGISTRY)),
      );
    }),
  ]);
}

async function provide(stage: Stage, client: OkapiClient, rule: ValueRule): Promise<void> {
  const { path } = rule;
  const options = { mode: CreateMode.EPHEMERAL, parents: true };
  let wake = (): void => {};
  const watch = (): void => wake();
  stage.stopping.addEventListener('abort', watch);
  await repeat(stage, 0, async () => {
    const create = (): Promise<string> => client.create(path, valueAt(rule, 0), options);
    // The operator can delete a parent at once, and the znode of an earlier session can remain.
    const created = await unless([NODEEXISTS, NONODE], insist(client, create));
    if (created === path) stage.tally.rounds += 1;
    const changed = new Promise<void>((resolve) => {
      wake = resolve;
    });
    const record = await unless(
      [NONODE],
      read(client, () => client.getData(path, { watch })),
    );
    stage.tally.replies += 2;
    if (record === null || stage.stopping.aborted) return;
    checkValue(rule, 0, record.data);
    await changed;
  });
}

async function consume(
  { tally, random }: Stage,
  client: OkapiClient,
  parent: string,
  records: ReadonlyMap<string, ValueRule>,
): Promise<void> {
  const listing = await unless(
    [NONODE],
    read(client, () => client.getChildrenWithStat(parent)),
  );
  tally.replies += 1;
  if (listing === null) return;
  const { children, stat } = listing;
  checkStat(parent, toStat(stat), toNumber(client.lastZxidSeen));
  const known = new Set(children.filter((name) => records.has(name)));
  if (known.size !== children.length || known.size !== stat.numChildren) {
    const names = JSON.stringify(children);
    throw new Violation(
      'Listing',
      `${parent} has ${stat.numChildren} children, but lists ${names}`,
    );
  }
  if (children.length === 0) return;
  const rule = records.get(random.pick(children))!;
  const record = await unless(
    [NONODE],
    read(client, () => client.getData(rule.path)),
  );
  tally.replies += 1;
  if (record === null) return;
  const recordStat = toStat(record.stat);
  checkStat(rule.path, recordStat, toNumber(client.lastZxidSeen));
  if (!recordStat.isEphemeral) throw wrongStat(rule.path, recordStat, 'has no owner');
  checkValue(rule, recordStat.version, record.data);
}

/** Resolves with null if the request fails with one of the codes. */
function unless<T>(codes: readonly number[], request: Promise<T>): Promise<T | null> {
  return request.catch((error) => {
    if (codes.some((code) => isZkError(error, code))) return null;
    throw error;
  });
}
