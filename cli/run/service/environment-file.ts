/** A quoted or plain part of a value. A quote in the middle of a plain part is a character. */
const VALUE_PART = /[ \t]*(?:'([^']*)'?|"((?:[^"\\]|\\.)*)"?|((?:[^\n\r\\]|\\.)+))/gsy;

/** Returns the variables of a file as systemd reads an `EnvironmentFile=` (systemd.exec). */
export function parseEnvironmentFile(text: string): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  let rest = text.trimStart();
  while (rest !== '') {
    const [head = '', key] = /^([^#;=\n\r][^=\n\r]*)=|^[^\n\r]*/.exec(rest) ?? [];
    rest = rest.slice(head.length);
    if (key !== undefined) {
      const parts = [...rest.matchAll(VALUE_PART)];
      rest = rest.slice(parts.reduce((length, [part]) => length + part.length, 0));
      // systemd ignores other names, such as `export NAME`.
      if (/^[A-Za-z_]\w*$/.test(key.trim())) variables.set(key.trim(), parts.map(unquote).join(''));
    }
    rest = rest.trimStart();
  }
  return variables;
}

/** Splits the value of a variable into arguments, as systemd does for `$NAME` in a command. */
export function splitWords(value: string): readonly string[] {
  const words = value.match(/(?:'[^']*'?|"(?:[^"\\]|\\.)*"?|\\.|[^\s'"\\])+/gs) ?? [];
  const part = /'([^']*)'?|"((?:[^"\\]|\\.)*)"?|\\(.)/gs;
  return words.map((word) =>
    word.replace(part, (_, single, double, escaped) => {
      return (single ?? double)?.replace(/\\(.)/gs, '$1') ?? escaped;
    }),
  );
}

function unquote([, single, double, plain = '']: RegExpMatchArray): string {
  if (single !== undefined) return single;
  if (double !== undefined) return double.replace(/\\(?:\n|(["\\`$]))/g, '$1');
  return plain.trimEnd().replace(/\\(?:[\n\r]|(.))/gs, '$1');
}
