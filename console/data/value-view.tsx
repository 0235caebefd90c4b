import type { ComponentChildren, VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { isJson } from '../../lib/text/is-json.ts';
import type { ApiNode } from '../../subtree/api/api-types.ts';
import { useQuery } from '../api/use-query.ts';
import { decodeText, toBytes } from '../text/bytes.ts';
import { formatBytes } from '../text/format.ts';
import { CopyButton, download } from '../ui/command.tsx';
import { Loading, PartialList } from '../ui/notices.tsx';
import { marked, Size, TextBlock } from '../ui/text.tsx';
import { Action } from './action.tsx';
import { isNarrow } from './data-route.ts';
import { hexDump } from './hex-dump.ts';
import { formatJson, jsonSpans } from './json-format.ts';
import { openGzip } from './open-gzip.ts';
import { nameOf } from './paths.ts';
import { isGzip, looksBinary } from './value-codec.ts';

/** Characters that are drawn at first. The layout of a whole megabyte takes seconds. */
const FIRST_LENGTH = 24_000;
/** Longer JSON has no colours, because each token is an element. */
const MAX_COLORED_LENGTH = 100_000;

type Format = 'JSON' | 'Text' | 'Hex';

type ValueViewProps = {
  readonly node: ApiNode;
  /** The buttons that change the value. */
  readonly children?: ComponentChildren;
};

/** The value of a znode as JSON, text or hex. Gzip is shown decompressed, except as hex. */
export function ValueView({ node, children }: ValueViewProps): VNode {
  const bytes = useMemo(() => toBytes(node.data), [node]);
  const isPacked = isGzip(bytes);
  const gzip = useQuery(async () => (isPacked ? openGzip(bytes) : null), [bytes]);
  const opened = isPacked ? gzip.data : null;
  const content = opened?.bytes ?? bytes;
  const { text, encoding } = useMemo(() => decodeText(content), [content]);
  const json = useMemo(() => (isJson(text) ? formatJson(text) : undefined), [text]);
  const [chosen, setChosen] = useState<Format>();
  const [limit, setLimit] = useState(FIRST_LENGTH);
  const formats: Format[] = json === undefined ? ['Text', 'Hex'] : ['JSON', 'Text', 'Hex'];
  const format = formats.find((it) => it === chosen) ?? (looksBinary(text) ? 'Hex' : formats[0]!);
  const length = { JSON: json?.length ?? 0, Text: text.length, Hex: bytes.length * 4 }[format];
  const body = useMemo(() => {
    if (format === 'Text') return <TextBlock text={text.slice(0, limit)} />;
    if (format === 'JSON') return <JsonBlock text={json!.slice(0, limit)} />;
    return <pre class="hex">{hexDump(bytes.subarray(0, limit / 4), isNarrow() ? 8 : 16)}</pre>;
  }, [format, text, limit]);
  const emptiness = node.data === null ? 'No value (null)' : 'Empty value';
  return (
    <section class="value card" aria-label="Value">
      <div class="toolbar">
        {bytes.length > 0 && (
          <fieldset class="segmented" aria-label="Format">
            {formats.map((it) => (
              <button
                key={it}
                type="button"
                aria-pressed={it === format}
                onClick={() => setChosen(it)}
              >
                {it}
              </button>
            ))}
          </fieldset>
        )}
        <span class="grow muted small value-size">
          {bytes.length > 0 ? <Size bytes={bytes.length} /> : emptiness}
          {opened &&
            ` gzip, ${opened.isCut ? 'over ' : ''}${formatBytes(content.length)} uncompressed`}
          {encoding !== 'UTF-8' && `, ${encoding}`}
          {isPacked && opened === null && ', corrupt gzip'}
        </span>
        {bytes.length > 0 && !/\p{Cs}/u.test(text) && <CopyButton text={text} label="Copy value" />}
        {bytes.length > 0 && (
          <Action
            icon="download"
            label="Download value"
            isIcon
            onClick={() => download(nameOf(node.path), [bytes])}
          />
        )}
        {children}
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll */}
      <div class="value-body" tabIndex={0} hidden={bytes.length === 0}>
        {opened === undefined ? <Loading /> : body}
      </div>
      {length > limit && (
        <PartialList onMore={() => setLimit(limit * 8)}>
          Showing the first {Math.max(1, Math.floor((100 * limit) / length))} % of the value
        </PartialList>
      )}
      {opened?.isCut && (
        <PartialList>
          Only {formatBytes(content.length)} are decompressed; download the value for the rest
        </PartialList>
      )}
    </section>
  );
}

function JsonBlock({ text }: { readonly text: string }): VNode {
  if (text.length > MAX_COLORED_LENGTH) return <TextBlock text={text} />;
  return (
    <pre class="text-block" dir="ltr">
      {jsonSpans(text).map(({ kind, text: part }) =>
        kind === 'plain' ? (
          part
        ) : (
          <bdi class={`json-${kind}`} dir="ltr">
            {marked(part)}
          </bdi>
        ),
      )}
    </pre>
  );
}
