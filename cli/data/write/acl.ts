import { ACL_COMMAND_REMEDY } from '../../../lib/text/acl-remedy.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { setSubtreeAcl } from '../../../subtree/write/subtree-acl.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { requireConsent, YES_OPTION } from '../../command/question.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { chrootOf } from '../../connect/chroot.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { aclText, lineText } from '../../output/value-text.ts';
import { ACL_FORM, parseAcl } from '../node/acl-operand.ts';
import { requestOn, walkEntries } from '../node/read-tree.ts';
import { LOCK_OUT, lockOutQuestion } from './warnings.ts';

const TEXT = {
  name: 'acl',
  description:
    'Prints or replaces the ACLs of znodes. The permissions are c (create children), d (delete ' +
    'children), r (read), w (write) and a (change the ACL). ACLs are not inherited.\n\n' +
    'A digest ID consists of a user name and a password hash. On a terminal, the command warns ' +
    'about an ACL that may lock you out.',
  operands: { path: { ...PATH_OPERAND, isRepeated: true } },
  options: {
    set: { value: 'acl', describe: `the new ACL, ${ACL_FORM}` },
    recursive: { short: 'rR', describe: 'include descendants; --set skips /zookeeper' },
    ...YES_OPTION,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['acl /app', 'print the ACL'],
    ['acl /app --set auth,world:anyone:r', 'other clients can only read'],
    ['acl -R /app', 'print the ACLs of a subtree'],
  ],
} as const satisfies Declaration;

export const acl = defineCommand(TEXT, async (args, context) => {
  const tops = args.path.map((word) => resolvePath(word, context));
  const wanted = args.set === null ? null : parseAcl(args.set);
  const target = await context.openTarget(args);
  const client = await target.connect();
  if (wanted !== null && context.canAsk() && !args.yes) {
    // A script that was started by hand has a terminal too, and must not wait for an answer.
    const isAtPrompt = context.workingDirectory !== undefined;
    const question = await lockOutQuestion(client, target, wanted);
    if (question !== null && isAtPrompt) await requireConsent(question, args, context);
    else if (question !== null) context.out.error(`warning: ${LOCK_OUT}`);
  }
  const print = (path: string, entries: readonly ACL[] | null): void => {
    const acl = aclText(entries);
    if (args.json) context.out.json({ path, acl });
    else context.out.line(tops.length === 1 && !args.recursive ? acl : `${lineText(path)} ${acl}`);
  };
  let exit: Exit = Exit.FINE;
  for (const top of tops) {
    if (!args.recursive) {
      if (wanted === null) print(top, (await client.getACL(top)).acl);
      else await client.setACL(top, wanted);
      continue;
    }
    const tree = ClientTree.of(client);
    if (wanted !== null) {
      await setSubtreeAcl(requestOn(tree), {
        path: top,
        acl: wanted,
        hasChroot: chrootOf(target) !== '',
      });
      continue;
    }
    for await (const entry of walkEntries(tree, { path: top, parts: 'head' })) {
      if (entry.kind === 'denied') {
        context.out.error(`okapi acl: ${lineText(entry.path)} may not be read`);
        exit = Exit.FOUND_PROBLEM;
      } else print(entry.path, entry.acl);
      await context.out.drained();
    }
  }
  if (exit !== Exit.FINE) context.out.error(`okapi acl: ${ACL_COMMAND_REMEDY}`);
  return exit;
});
