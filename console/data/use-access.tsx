/** What the dialogs that create znodes share: the choice of an ACL, beside the parent’s. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiAclEntry } from '../../subtree/api/api-types.ts';
import { generation, hasCode } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { capitalized } from '../text/format.ts';
import { toOptions } from '../ui/controls.tsx';
import { Notice } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { AclFields } from './acl-fields.tsx';
import { ALL, READ, toOperand } from './acl-words.ts';
import { AclList } from './node-facts.tsx';
import { lineageOf, parentOf } from './paths.ts';
import { readNode } from './requests.ts';

type Acl = readonly ApiAclEntry[];

const OPEN: ApiAclEntry = { scheme: 'world', id: 'anyone', perms: ALL };
const OWN: ApiAclEntry = { scheme: 'auth', id: '', perms: ALL };
const PRESETS: Readonly<Record<string, Acl>> = {
  'Only my login': [OWN],
  'Everyone can read; only my login can write': [OWN, { ...OPEN, perms: READ }],
  'Everyone has full access': [OPEN],
};
const CUSTOM = 'Custom ACL';

type AccessOptions = {
  /** The top of the new znodes, as far as it is typed. */
  readonly path: string;
  /** Labels of the choices for which the server finds the ACL. The first is preselected. */
  readonly defaults: { readonly source?: string; readonly parent?: string };
};

export type Access = {
  /** A key of `defaults`, or the label of a stated ACL. */
  readonly choice: string;
  /** The stated ACL as a field of the request, and as an option of the command. */
  readonly body: { readonly acl?: Acl };
  readonly option: string | false;
  readonly fields: VNode;
  /** Whether the caller must state an ACL first. */
  readonly isBlocked: boolean;
  /** Resolves with undefined if the server needs an ACL; the fields then ask for one. */
  guard<Reply>(request: Promise<Reply>): Promise<Reply | undefined>;
};

/** @param inputs what else the request depends on. The server's question is only about these. */
export function useAccess({ path, defaults }: AccessOptions, inputs: readonly unknown[]): Access {
  const [choice, setChoice] = useState(Object.keys(defaults)[0]!);
  const [custom, setCustom] = useState<Acl>([{ scheme: 'digest', id: '', perms: ALL }]);
  const acl = choice === CUSTOM ? custom : PRESETS[choice];
  const above = path.startsWith('/') ? parentOf(path) : undefined;
  const parent = useQuery(
    async (abort) => (above ? findParent(above, abort) : undefined),
    [above],
  ).data;

  const form = [path, choice, generation.value, ...inputs];
  const [asked, setAsked] = useState<{ readonly form: unknown[]; readonly message: string }>();
  const question = asked?.form.every((it, index) => it === form[index]) ? asked : undefined;
  const fields = (
    <>
      <label class="field">
        Access
        <select value={choice} onChange={(event) => setChoice(event.currentTarget.value)}>
          {toOptions(defaults)}
          {[...Object.keys(PRESETS), CUSTOM].map((label) => (
            <option key={label}>{label}</option>
          ))}
        </select>
      </label>
      {choice === CUSTOM && <AclFields acl={custom} stored={[]} onChange={setCustom} />}
      {question && (
        <Notice tone="warn">
          {marked(capitalized(question.message))}. Choose an ACL under “Access”.
        </Notice>
      )}
      <section class="stack small" aria-label="ACL of the parent">
        {/* The line is always there, so that the buttons move less under the pointer. */}
        <p class="muted">
          {parent ? (
            <>
              {parent.acl ? 'The ACL of' : 'You cannot read'} the parent <Name text={parent.path} />
            </>
          ) : (
            '\u00a0'
          )}
        </p>
        {parent?.acl && <AclList acl={parent.acl} />}
      </section>
      {parent && acl && (ofEveryone(acl) & ~ofEveryone(parent.acl ?? [])) !== 0 && (
        <Notice tone="warn">The parent’s ACL does not protect the new znodes.</Notice>
      )}
    </>
  );
  return {
    choice,
    body: acl ? { acl } : {},
    option: acl !== undefined && `--acl=${toOperand(acl)}`,
    fields,
    isBlocked: question !== undefined || acl?.length === 0,
    guard: (request) =>
      request.catch((error: unknown) => {
        if (!hasCode(error, 'ACL_REQUIRED')) throw error;
        setAsked({ form, message: error.message });
        return undefined;
      }),
  };
}

/** Returns the nearest existing znode at or above `path`; without an ACL if it is unreadable. */
async function findParent(
  path: string,
  abort: AbortSignal,
): Promise<{ readonly path: string; readonly acl?: Acl } | undefined> {
  for (const step of lineageOf(path).reverse()) {
    try {
      const node = await readNode({ path: step }, abort);
      if (node !== null) return { path: step, acl: node.acl };
    } catch (error) {
      if (!hasCode(error, 'NO_AUTH')) throw error;
      return { path: step };
    }
  }
  return undefined;
}

function ofEveryone(acl: Acl): number {
  return acl.reduce((sum, it) => (it.scheme === 'world' ? sum | it.perms : sum), 0);
}
