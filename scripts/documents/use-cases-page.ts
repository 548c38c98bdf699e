/** Maps each use case to the tests whose titles name it, with the `// Not shown:` comments above them. */
import type { SourceTree } from '#scripts/tidy/source-tree.ts';
import { GENERATED, markdownTable } from './markdown.ts';

const DOMAINS = { PHYS: 10, MESH: 11, TASK: 10, PLUG: 9, SECU: 12, STOR: 9, CONF: 8, MONR: 10, FORGE: 9, VOIC: 14, WFL: 9, WAG: 9 };
const TEST = /((?:^ *\/\/.*\n)*) *(?:test|it|describe)(?:\.\w+(?:\(.*\))?)?\(\s*(['"`])(.*?)\2/gm;

interface Test {
  readonly path: string;
  readonly title: string;
  readonly notShown: string | undefined;
}

export function useCasesPage(tree: SourceTree): string {
  const tests = [...tree].filter(([path]) => path.endsWith('.test.ts') && !path.startsWith('scripts/')).flatMap(([path, text]) => testsIn(path, text));
  const ids = Object.entries(DOMAINS).flatMap(([domain, count]) => Array.from({ length: count }, (_, at) => `${domain}-${String(at + 1).padStart(2, '0')}`));
  const rows = ids.map((id) => {
    const all = tests.filter(({ title }) => title.includes(id));
    const onLan = all.filter(({ path }) => path.startsWith('test/lan/'));
    const best = onLan.length > 0 ? onLan : all;
    const links = [...new Set(best.map(({ path }) => path))].sort().map((path) => `[${path}](../../${path})`);
    const gaps = [...(onLan.length > 0 ? [] : ['No test on the virtual LAN.']), ...new Set(best.flatMap(({ notShown }) => notShown ?? []))];
    return [id, links.join(', ') || 'none', gaps.join(' ')];
  });
  return ['# Use cases and their tests', '', GENERATED, ...markdownTable(['Use case', 'Tests', 'Not shown'], rows), ''].join('\n');
}

function testsIn(path: string, text: string): readonly Test[] {
  return [...text.matchAll(TEST)].map(([, comment = '', , title = '']) => ({
    path,
    title,
    notShown: /Not shown: (.*)/.exec(comment.replaceAll(/\s*\/\/ ?/g, ' '))?.[1],
  }));
}
