/** Folders must not depend on each other in a circle, even where no single file does. */
import { dirname } from 'node:path';
import { importGraph } from './imports.ts';
import { type Finding, type SourceTree, isTest, typescriptOf } from './source-tree.ts';

/**
 * Reports import cycles between sibling folders. Each subfolder counts with everything in it, and a folder's own files
 * count as one more sibling.
 */
export function checkFolderCycles(tree: SourceTree): Finding {
  const sources = new Map(
    [...typescriptOf(tree)].filter(([path]) => /^(core|mesh|provisioner|agent)\//.test(path) && !isTest(path)),
  );
  const edges = new Map<string, Map<string, string>>();
  for (const [path, targets] of importGraph(sources))
    for (const target of targets) {
      if (dirname(path) === dirname(target)) continue;
      const from = siblingOf(path, target);
      edges.set(
        from,
        (edges.get(from) ?? new Map<string, string>()).set(siblingOf(target, path), `${path} → ${target}`),
      );
    }
  const done = new Set<string>();
  const problems: string[] = [];
  const visit = (folder: string, trail: readonly string[], imports: readonly string[]): void => {
    if (trail.includes(folder)) problems.push(`folder cycle: ${imports.slice(trail.indexOf(folder)).join('; ')}`);
    else if (!done.has(folder)) {
      for (const [next, example] of edges.get(folder) ?? []) visit(next, [...trail, folder], [...imports, example]);
      done.add(folder);
    }
  };
  for (const folder of edges.keys()) visit(folder, [], []);
  return { looked: sources.size, problems };
}

function siblingOf(path: string, other: string): string {
  const parts = dirname(path).split('/');
  const others = dirname(other).split('/');
  const fork = parts.findIndex((part, index) => part !== others[index]);
  return fork === -1 ? `${dirname(path)}/*` : parts.slice(0, fork + 1).join('/');
}
