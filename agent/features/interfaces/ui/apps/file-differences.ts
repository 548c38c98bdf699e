/** The changed lines of an app's files. Pure. */
import { isUtf8 } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { withHiddenValues } from '#agent/features/deploy/services/public/hidden-values.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import type { SourceView } from '#agent/features/deploy/services/public/source.ts';
import type { Difference } from '#agent/platform/contract/panel.ts';

const CONTEXT_LINES = 2;
/** The most pairs of lines that are compared. Beyond that, the whole changed part is shown as replaced. */
const PAIRS_MAX = 1_000_000;
const GAP = '…';
const FILES_MAX = 20;
const LINES_MAX = 400;

/** Compares files by name. A file that has the same lines on both sides is left out. */
export function differencesOf(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): Difference[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .map((file) => ({ file, lines: nearChanges(markedLines(linesOf(before.get(file)), linesOf(after.get(file)))) }))
    .filter(({ lines }) => lines.length > 0);
}

/** Compares the files that two versions were deployed from. Files that are private in either are left out. */
export function sourceDifferences(before: SourceView, after: SourceView): Difference[] {
  const withheld = new Set([...before.withheld, ...after.withheld]);
  const textsOf = ({ source }: SourceView): Map<string, string> => {
    const files = new Map<string, string>();
    for (const [path, file] of Object.entries(source.files)) {
      const isFolder = typeof file !== 'string' && file.content === null;
      if (isFolder || withheld.has(path)) continue;
      const bytes = typeof file === 'string' ? Buffer.from(file) : Buffer.from(file.content ?? '', 'base64');
      files.set(path, isUtf8(bytes) ? bytes.toString() : `(not text: ${bytes.length} bytes, checksum ${crc32(bytes)})`);
    }
    return files;
  };
  const all = differencesOf(textsOf(before), textsOf(after));
  const shown = all.slice(0, FILES_MAX).map(({ file, lines }) => ({
    file,
    lines:
      lines.length > LINES_MAX
        ? [...lines.slice(0, LINES_MAX), `${GAP}and ${lines.length - LINES_MAX} more lines`]
        : lines,
  }));
  return all.length > FILES_MAX ? [...shown, { file: `And ${all.length - FILES_MAX} more files`, lines: [] }] : shown;
}

/** Compares the single files that two definitions mount. Private files are left out, and passwords are hidden. */
export function mountedDifferences(before: ServiceSpec, after: ServiceSpec): Difference[] {
  const old = mountedFiles(before);
  const wanted = mountedFiles(after);
  const isPrivate = (file: string): boolean => old.get(file) === null || wanted.get(file) === null;
  const readable = (files: typeof old): Map<string, string> =>
    new Map([...files].flatMap(([file, text]) => (text === null || isPrivate(file) ? [] : [[file, text]])));
  return differencesOf(readable(old), readable(wanted));
}

/** Returns the text of each mounted file, or null for a private one. */
function mountedFiles(spec: ServiceSpec): ReadonlyMap<string, string | null> {
  const files = new Map<string, string | null>();
  for (const [container, { mounts = [] }] of Object.entries(withHiddenValues(spec, 'passwords').containers ?? {}))
    for (const mount of mounts)
      if (mount.type === 'text')
        files.set(`${mount.target} in ${container}`, typeof mount.content === 'string' ? mount.content : null);
  return files;
}

const linesOf = (text = ''): readonly string[] => (text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/));

/** Returns all lines of both sides with their marks. The unchanged ones are a longest common subsequence. */
function markedLines(before: readonly string[], after: readonly string[]): string[] {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head += 1;
  let tail = 0;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1;
  const old = before.slice(head, before.length - tail);
  const wanted = after.slice(head, after.length - tail);
  const isTooLarge = old.length * wanted.length > PAIRS_MAX;
  return [
    ...marked(' ', before.slice(0, head)),
    ...(isTooLarge ? [...marked('-', old), ...marked('+', wanted)] : alignedLines(old, wanted)),
    ...marked(' ', before.slice(before.length - tail)),
  ];
}

const marked = (mark: string, lines: readonly string[]): string[] => lines.map((line) => mark + line);

function alignedLines(old: readonly string[], wanted: readonly string[]): string[] {
  const width = wanted.length + 1;
  const lengths = new Uint16Array((old.length + 1) * width);
  /** The length of the longest common subsequence of what follows these positions. */
  const common = (from: number, to: number): number => lengths[from * width + to] ?? 0;
  for (let from = old.length - 1; from >= 0; from -= 1)
    for (let to = wanted.length - 1; to >= 0; to -= 1)
      lengths[from * width + to] =
        old[from] === wanted[to] ? common(from + 1, to + 1) + 1 : Math.max(common(from + 1, to), common(from, to + 1));
  const lines: string[] = [];
  let from = 0;
  let to = 0;
  while (from < old.length && to < wanted.length) {
    const isKept = old[from] === wanted[to];
    const isRemoved = !isKept && common(from + 1, to) >= common(from, to + 1);
    lines.push(isKept ? ` ${old[from]}` : isRemoved ? `-${old[from]}` : `+${wanted[to]}`);
    if (isKept || isRemoved) from += 1;
    if (!isRemoved) to += 1;
  }
  return [...lines, ...marked('-', old.slice(from)), ...marked('+', wanted.slice(to))];
}

/** Keeps the changed lines and their context, with a gap between distant changes. */
function nearChanges(lines: readonly string[]): string[] {
  const isShown = lines.map((_, index) =>
    lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).some((line) => !line.startsWith(' ')),
  );
  const first = isShown.indexOf(true);
  return lines.flatMap((line, index) => {
    if (isShown[index] !== true) return [];
    return index === first || isShown[index - 1] === true ? [line] : [GAP, line];
  });
}
