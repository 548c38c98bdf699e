/** Confines old formats: each feature has at most one `migrations.ts`, and no other source names a release. */
import { dirname } from 'node:path';
import { codeOnly, lineAt } from '#scripts/tidy/code-text.ts';
import { type Finding, type SourceTree, isTest, look } from '#scripts/tidy/source-tree.ts';

const SOURCE = /^(?:core|mesh|provisioner|agent)\/.*\.(?:tsx?|sh)$/;
const isMigrations = (path: string): boolean => path.endsWith('/migrations.ts');

/** Match the text around a number that is no release, as in `sleep 0.5`, `trust=0.6`, `0.4 s` or a plugin's manifest. */
const BEFORE_QUANTITY = /(?:\s-\w+|\b(?:sleep|such as|at|by|subtracts)|\nversion:) $|\w=$/;
const AFTER_QUANTITY = /^(?:%| (?:m?s|[KMG]i?B|[VW])\b)/;

/** Reports each comment, text or script that names a release of CHANGELOG.md, outside `migrations.ts`. */
export function checkReleaseNumbers(tree: SourceTree): Finding {
  const changelog = tree.get('CHANGELOG.md') ?? '';
  const releases = new Set(changelog.match(/(?<=^## )\d+\.\d+(?=\.\d+ \(\d)/gm));
  if (releases.size === 0) return { looked: 0, problems: ['CHANGELOG.md lists no release'] };
  const sources = [...tree].filter(([path]) => SOURCE.test(path) && !isTest(path) && !isMigrations(path));
  return look(new Map(sources), (path, text) =>
    [...text.matchAll(/(?<![\w.])(\d+\.\d+)(?:\.\d+)?(?!\w|\.\d)/g)].flatMap(
      ({ 0: number, 1: release = '', index }) => {
        if (!releases.has(release)) return [];
        const isCode = !path.endsWith('.sh') && codeOnly(text).startsWith(number, index);
        const end = index + number.length;
        const isQuantity =
          BEFORE_QUANTITY.test(text.slice(Math.max(0, index - 20), index)) ||
          AFTER_QUANTITY.test(text.slice(end, end + 5));
        if (isCode || isQuantity) return [];
        return [`${path}:${lineAt(text, index)}: names release ${number}; move that to the feature's migrations.ts`];
      },
    ),
  );
}

/** Reports each further `migrations.ts` of a feature. It may lie in any of the feature's folders. */
export function checkMigrationFiles(tree: SourceTree): Finding {
  const files = [...tree].filter(([path]) => SOURCE.test(path) && isMigrations(path));
  const ownerOf = (path: string): string => /^agent\/features\/[^/]+\/[^/]+/.exec(path)?.[0] ?? dirname(path);
  return look(new Map(files), (path) => {
    const [first = path] = files.find(([other]) => ownerOf(other) === ownerOf(path)) ?? [];
    return first === path ? [] : [`${path}: its feature already has ${first}; merge the two`];
  });
}
