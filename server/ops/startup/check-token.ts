import { type Finding, finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

const TOPIC = 'HTTP';
/** Guesses are not limited, and 16 random hexadecimal digits already have 64 bits. */
const MIN_SAFE_LENGTH = 16;
const HOW = 'as openssl rand -hex 32 prints it';

/** Checks that the file of `http.tokenFile` has a token that requests can send. */
export async function checkToken(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const file = config?.http?.tokenFile ?? null;
  if (file === null) return [];
  const facts = machine.readToken(file);
  if ('problem' in facts) {
    const remedy = `give the server's user a readable file with one line, ${HOW}, or remove the key`;
    return [prevents(TOPIC, `cannot use http.tokenFile=${file}: ${facts.problem}`, remedy)];
  }
  if (facts.token.length >= MIN_SAFE_LENGTH) return [];
  const what = `the token in ${file} has fewer than ${MIN_SAFE_LENGTH} characters, and can be guessed`;
  return [finding('warning', TOPIC, what, `replace it by a longer one, ${HOW}`)];
}
