/**
 * Checks that only commands use the command line's types. Code that the agent runs takes typed input and reports to a
 * `WorkContext`.
 */
import { importGraph } from './imports.ts';
import { type Finding, isTest, type SourceTree, typescriptOf } from './source-tree.ts';

const COMMAND_TYPES = /^core\/node\/command-line\/(?:invocation|output|verb|run)\.ts$/;
/**
 * Matches the roots of the code that the agent runs: its core folders, each feature's declaration, and worker
 * processes.
 */
const AGENT_CODE = /^agent\/(?:(?:api|lib|platform|runtime)\/|features\/[^/]+\/[^/]+\/(?:feature|worker\/main)\.ts$)/;
const COMMAND = /(?:-command|\/commands|\/options)\.ts$/;
/**
 * Matches the files that declare a feature's commands beside its service. Only the command line loads those commands.
 */
const DECLARATION = /^agent\/(?:platform|features\/[^/]+\/[^/]+)\/feature\.ts$/;

const isForCommands = (path: string): boolean =>
  COMMAND.test(path) || COMMAND_TYPES.test(path) || path.startsWith('agent/cli/');

/**
 * Reports agent code that imports the command line's types. It follows all imports, so a helper belongs either to the
 * agent or to a command.
 */
export function checkCommandTypes(tree: SourceTree): Finding {
  const sources = new Map([...typescriptOf(tree)].filter(([path]) => !isTest(path)));
  const graph = importGraph(sources);
  const roots = [...sources.keys()].filter((path) => AGENT_CODE.test(path) && !COMMAND.test(path));
  const trails = new Map(roots.map((path) => [path, path]));
  const problems: string[] = [];
  for (const [path, trail] of trails)
    for (const target of graph.get(path) ?? []) {
      if (DECLARATION.test(path) && isForCommands(target)) continue;
      if (COMMAND_TYPES.test(target))
        problems.push(`${trail} → ${target}: the agent runs this code, so take typed input and a WorkContext`);
      else if (target.startsWith('agent/') && !trails.has(target)) trails.set(target, `${trail} → ${target}`);
    }
  return { looked: trails.size, problems };
}
