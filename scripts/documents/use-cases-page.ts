/** Maps each use case to the tests whose titles name it, with the `// Not shown:` or `// Not shown of ID:` comments above them. */
import type { SourceTree } from '#scripts/tidy/source-tree.ts';
import { GENERATED, markdownTable } from './markdown.ts';

const DOMAINS = {
  PHYS: 10,
  MESH: 11,
  TASK: 10,
  PLUG: 9,
  SECU: 12,
  STOR: 9,
  CONF: 8,
  MONR: 10,
  FORGE: 9,
  VOIC: 14,
  WFL: 9,
  WAG: 9,
};
const TEST = /((?:^ *\/\/.*\n)*) *(?:test|it|describe)(?:\.\w+(?:\(.*\))?)?\(\s*(['"`])(.*?)\2/gm;
const NOT_SHOWN = /Not shown(?: of (\S+))?: (.*?)(?= Not shown|$)/g;

const INTRODUCTION = [
  'The last column names what the tests on the virtual LAN leave out. Three more things hold for all of them:',
  '',
  '- Time limits are [measured](benchmarks.md#use-cases-on-the-virtual-lan) and not asserted.',
  '- Hosts are namespaces on one machine. Voltage, temperature, serial numbers and card wear are staged in files.',
  "- A power cut kills the host's processes and loses no unsynced write. [Other tests](../../test/lan/power-cut-on-ext4.test.ts) cover that.",
];

interface Test {
  readonly path: string;
  readonly title: string;
  /**
   * What the test's `Not shown` comments list as untested. A gap without an id applies to every use case in the title.
   */
  readonly gaps: readonly { readonly id: string | undefined; readonly text: string }[];
}

export function useCasesPage(tree: SourceTree): string {
  const tests = [...tree]
    .filter(([path]) => path.endsWith('.test.ts') && !path.startsWith('scripts/'))
    .flatMap(([path, text]) => testsIn(path, text));
  const ids = Object.entries(DOMAINS).flatMap(([domain, count]) =>
    Array.from({ length: count }, (_, at) => `${domain}-${String(at + 1).padStart(2, '0')}`),
  );
  const rows = ids.map((id) => {
    const all = tests.filter(({ title }) => title.includes(id));
    const onLan = all.filter(({ path }) => path.startsWith('test/lan/'));
    const paths = [onLan, all].flatMap((group) => group.map(({ path }) => path).sort());
    const links = [...new Set(paths)].map((path) => `[${path}](../../${path})`);
    const named = (onLan.length > 0 ? onLan : all).flatMap((test) =>
      test.gaps.filter((gap) => (gap.id ?? id) === id).map(({ text }) => text),
    );
    const gaps = [...(onLan.length > 0 ? [] : ['No test on the virtual LAN.']), ...new Set(named)];
    return [id, links.join(', ') || 'none', gaps.join(' ')];
  });
  return [
    '# Use cases and their tests',
    '',
    GENERATED,
    '',
    ...INTRODUCTION,
    ...markdownTable(['Use case', 'Tests', 'Not shown'], rows),
    '',
  ].join('\n');
}

function testsIn(path: string, text: string): readonly Test[] {
  return [...text.matchAll(TEST)].map(([, comment = '', , title = '']) => ({
    path,
    title,
    gaps: [
      ...comment
        .replaceAll(/\s*\/\/ ?/g, ' ')
        .trim()
        .matchAll(NOT_SHOWN),
    ].map(([, id, text = '']) => ({ id, text: text.charAt(0).toUpperCase() + text.slice(1) })),
  }));
}
