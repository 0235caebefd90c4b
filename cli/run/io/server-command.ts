import { defineCommand } from '../../command/command.ts';
import { serverOptions } from '../server/server-arguments.ts';
import { serverText } from '../server/server-text.ts';

export const server = defineCommand(serverText, async (args, context) => {
  if (args.temporary) {
    return (await import('../temporary/io/run-temporary.ts')).runTemporary(args, context);
  }
  const options = serverOptions(args);
  return (await import('../server/io/run-server.ts')).runServer(options);
});
