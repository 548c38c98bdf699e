/** Only commands use the command line's types. Whatever the agent runs takes typed input and reports to a `WorkContext`. */
import { importGraph } from './imports.ts';
import { type Finding, isTest, type SourceTree, typescriptOf } from './source-tree.ts';

const COMMAND_TYPES = /^core\/node\/command-line\/(?:invocation|output|verb|run)\.ts$/;
/** The agent, what it loads of each feature, the page's panels, and worker processes. */
const AGENT_CODE =
  /^agent\/(?:(?:api|lib|platform|runtime)\/|features\/[^/]+\/[^/]+\/(?:service|contract|operations|backup|request-text|vocabulary|panels|worker)\.ts$)/;
const COMMAND = /(?:-command|\/commands)\.ts$/;
/** They declare a feature's commands beside its service, and load them only for the command line. */
const DECLARATIONS = /^agent\/(?:platform\/feature|features|features\/[^/]+\/[^/]+\/feature)\.ts$/;

/** Follows all imports, so a helper is either the agent's or a command's. */
export function checkCommandTypes(tree: SourceTree): Finding {
  const sources = new Map([...typescriptOf(tree)].filter(([path]) => !isTest(path)));
  const graph = importGraph(sources);
  const roots = [...sources.keys()].filter(
    (path) => AGENT_CODE.test(path) && !DECLARATIONS.test(path) && !COMMAND.test(path),
  );
  const trails = new Map(roots.map((path) => [path, path]));
  const problems: string[] = [];
  for (const [path, trail] of trails)
    for (const target of graph.get(path) ?? []) {
      if (COMMAND_TYPES.test(target))
        problems.push(`${trail} → ${target}: the agent runs this code, so take typed input and a WorkContext`);
      else if (target.startsWith('agent/') && !trails.has(target) && !DECLARATIONS.test(target))
        trails.set(target, `${trail} → ${target}`);
    }
  return { looked: trails.size, problems };
}
