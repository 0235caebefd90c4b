#!/usr/bin/env node
// Only syntax that old versions of Node.js can read, so that they reach the message below.
// The versions are those of `engines` in package.json. 21 and 22.2 lack `getBuiltinModule`.
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (!((major === 20 && minor >= 19) || (major === 22 && minor >= 3) || major > 22)) {
  process.stderr.write(
    `okapi cannot run on Node.js ${process.versions.node}: it needs 20.19 or a later 20, or 22.3 or later; install Node.js 26\n`,
  );
  process.exitCode = 1;
} else {
  // Without a listener, SIGUSR1 opens the debugger, and the others end the process.
  const ignore = (): void => {};
  for (const signal of ['SIGUSR1', 'SIGUSR2', 'SIGQUIT']) process.on(signal, ignore);
  // Every user of the machine can read the arguments of a process. The title replaces them.
  const line = process.argv.slice(2).join(' ');
  if (/(^| )--?auth[ =]|^vip password /.test(line)) {
    process.title = `okapi ${/^[a-z-]*/.exec(line)![0]}`;
  } else if (/(^| )-D ?\S*(password|superDigest|secret|token)=/i.test(line)) {
    // `okapi stop` recognizes a server by the other arguments.
    const shown = process.argv
      .slice(2)
      .map((it) => it.replace(/(password|superDigest|secret|token)=.+/is, '$1=*'));
    process.title = `okapi ${shown.join(' ')}`;
  }
  // These commands handle SIGHUP as soon as they can.
  if (/^(--config \S+ )?(server|start-foreground|container-start)( |$)|^vip( -|$)/.test(line)) {
    process.on('SIGHUP', ignore);
  }
  const { statSync } = process.getBuiltinModule('node:fs');
  const timeOf = (file: string): number => {
    const stats = statSync(new URL(file, import.meta.url), { throwIfNoEntry: false });
    // Reproducible images have files whose time is 0.
    return stats === undefined ? Number.NEGATIVE_INFINITY : stats.mtimeMs;
  };
  // The bundle has all modules in few files, which load faster. It is outdated if the compiler has
  // run alone since.
  const hasBundle = timeOf('./bundle/run-process.js') > timeOf('../.tsbuildinfo');
  const loaded: Promise<typeof import('./run-process.ts')> = hasBundle
    ? // @ts-expect-error: write-bundle.ts creates it after the types are checked.
      import('./bundle/run-process.js')
    : import('./run-process.ts');
  void loaded.then(({ runProcess }) => runProcess(process.argv.slice(2)));
}
