import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WatchRegistry } from '../../../../client/session/watch-registry.ts';
import type { WatchEventType, WatchKind, WatchListener } from '../../../../client/watch.ts';
import { WatcherType } from '../../../../protocol/watch-event.ts';

const KINDS: readonly WatchKind[] = ['data', 'exist', 'child', 'persistent', 'recursive'];

/** Returns a registry with one listener of every kind on `path`, and the names of the listeners. */
function onEveryKind(path: string): {
  readonly registry: WatchRegistry;
  readonly names: (listeners: readonly WatchListener[]) => string;
} {
  const registry = new WatchRegistry();
  const byListener = new Map<WatchListener, WatchKind>();
  for (const kind of KINDS) {
    const listener = (): void => {};
    byListener.set(listener, kind);
    registry.add(kind, path, listener);
  }
  return {
    registry,
    names: (listeners) => listeners.map((one) => byListener.get(one) ?? '?').join(' '),
  };
}

const TOLD: readonly (readonly [WatchEventType, string, string])[] = [
  // Event, listeners called the first time, listeners called the second time.
  ['NodeCreated', 'data exist persistent recursive', 'persistent recursive'],
  ['NodeDataChanged', 'data exist persistent recursive', 'persistent recursive'],
  ['NodeChildrenChanged', 'child persistent', 'persistent'],
  ['NodeDeleted', 'data exist child persistent recursive', 'persistent recursive'],
];

for (const [type, first, second] of TOLD) {
  test(`${type} triggers ${first}, and removes one-shot watches`, () => {
    const { registry, names } = onEveryKind('/a');
    assert.equal(names(registry.take(type, '/other')), '');
    assert.equal(names(registry.take(type, '/a')), first);
    assert.equal(names(registry.take(type, '/a')), second);
  });
}

test('an event triggers the recursive watches of all ancestors, including the root', () => {
  const { registry, names } = onEveryKind('/a');
  const root = (): void => {};
  registry.add('recursive', '/', root);
  assert.equal(names(registry.take('NodeCreated', '/a/b/c')), 'recursive ?');
  assert.equal(names(registry.take('NodeCreated', '/ab')), '?');
  assert.equal(names(registry.take('NodeDeleted', '/')), '?');
  assert.equal(names(registry.take('NodeChildrenChanged', '/a/b')), '');
});

test('a listener is called once when several of its watches match', () => {
  const registry = new WatchRegistry();
  const listener = (): void => {};
  for (const kind of KINDS) registry.add(kind, '/a', listener);
  registry.add('data', '/a', listener);
  assert.deepEqual(registry.take('NodeDeleted', '/a'), [listener]);
});

const REMOVED = [
  [WatcherType.Children, { ChildWatchRemoved: 'child' }],
  [WatcherType.Data, { DataWatchRemoved: 'data exist' }],
  [WatcherType.Persistent, { PersistentWatchRemoved: 'persistent' }],
  [WatcherType.PersistentRecursive, { PersistentWatchRemoved: 'recursive' }],
  [
    WatcherType.Any,
    {
      DataWatchRemoved: 'data exist',
      ChildWatchRemoved: 'child',
      PersistentWatchRemoved: 'persistent recursive',
    },
  ],
] as const;

for (const [type, expected] of REMOVED) {
  test(`removing watches of type ${type} removes ${Object.values(expected).join(' ')}`, () => {
    const { registry, names } = onEveryKind('/a');
    assert(registry.has(type, '/a'));
    const removed = registry.remove(type, '/a');
    assert.deepEqual(
      Object.fromEntries(removed.map((one) => [one.type, names(one.listeners)])),
      expected,
    );
    assert(!registry.has(type, '/a'));
    assert.equal(registry.has(WatcherType.Any, '/a'), type !== WatcherType.Any);
    assert.deepEqual(registry.remove(type, '/a'), []);
  });
}

test('removing one listener keeps the others', () => {
  const registry = new WatchRegistry();
  const [one, two] = [(): void => {}, (): void => {}];
  registry.add('data', '/a', one);
  assert(!registry.hasOthers(WatcherType.Data, '/a', one));
  registry.add('exist', '/a', two);
  assert(registry.hasOthers(WatcherType.Data, '/a', one));
  assert(!registry.has(WatcherType.Children, '/a', one));
  assert.deepEqual(registry.remove(WatcherType.Data, '/a', one), [
    { type: 'DataWatchRemoved', listeners: [one] },
  ]);
  assert(!registry.has(WatcherType.Data, '/a', one));
  assert(registry.has(WatcherType.Data, '/a', two));
});

test('the paths are listed by kind of watch, and clear removes all', () => {
  const { registry } = onEveryKind('/a');
  registry.add('data', '/b', () => {});
  const all = ['/a'];
  assert.deepEqual(registry.paths(), {
    data: ['/a', '/b'],
    exist: all,
    child: all,
    persistent: all,
    recursive: all,
  });
  registry.clear();
  assert.deepEqual(Object.values(registry.paths()).flat(), []);
});

test('of many listeners that leave at once, only the last examines the pending requests', () => {
  const registry = new WatchRegistry();
  const listeners = Array.from({ length: 1000 }, () => () => {});
  for (const listener of listeners) registry.add('persistent', '/a', listener);
  for (const at of listeners.keys()) registry.add('persistent', `/${at}`, listeners[0]!);
  let readCount = 0;
  const leave = (path: string, listener: () => void): boolean => {
    const hasOthers = registry.hasOthers(WatcherType.Any, path, listener);
    registry.expect({
      watch: null,
      get removal() {
        readCount += 1;
        return { path, type: WatcherType.Any, listener, local: true };
      },
    });
    return hasOthers;
  };
  assert.ok([...listeners.keys()].every((at) => !leave(`/${at}`, listeners[0]!)));
  assert.equal(listeners.map((it) => leave('/a', it)).indexOf(false), 999);
  assert.ok(readCount < 10 * listeners.length, `${readCount} reads`);
});

test('a pending watch counts as another listener until its request is settled', () => {
  const registry = new WatchRegistry();
  const [one, two] = [() => {}, () => {}];
  registry.add('data', '/a', one);
  const watch = { kind: 'data', kindIfMissing: null, path: '/a', listener: two } as const;
  const request = { watch, removal: null };
  registry.expect(request);
  assert(registry.hasOthers(WatcherType.Data, '/a', one));
  registry.settle(request);
  assert(!registry.hasOthers(WatcherType.Data, '/a', one));
});
