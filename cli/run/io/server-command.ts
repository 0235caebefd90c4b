import { defineCommand } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { serverOptions } from '../server/server-arguments.ts';
import { serverText } from '../server/server-text.ts';

export const server = defineCommand(serverText, async (args, context) => {
  if (args.temporary) {
    return (await import('../temporary/io/run-temporary.ts')).runTemporary(args, context);
  }
  const options = serverOptions(args);
  if (args.check) {
    const { readReloadedConfig } = await import('../server/io/server-config.ts');
    const { warnings } = await readReloadedConfig(options.source, options.systemProperties);
    for (const { message } of warnings) context.out.error(`warning: ${message}`);
    context.out.line('The configuration is valid.');
    return Exit.FINE;
  }
  return (await import('../server/io/run-server.ts')).runServer(options);
});
