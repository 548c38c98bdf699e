/** Loads only as much of the command line as a command needs. Declaring all commands takes a third of a short one's time. */
import { programWith } from '#agent/cli/program-spec.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';

type Declarations = () => Promise<{ readonly commands: readonly CommandGroup[] }>;

/** For the commands that scripts run most often, the modules that declare them. A test compares each with the whole program. */
export const FREQUENT_COMMANDS = new Map<string, readonly Declarations[]>([
  ['ask', [() => import('./features/work/queries/commands.ts')]],
  ['kv', [() => import('./features/cluster/kv/commands.ts')]],
  ['pool', [() => import('./features/work/pools/commands.ts')]],
  ['run', [() => import('./features/work/tasks/commands.ts')]],
  [
    'status',
    [() => import('./features/cluster/status/commands.ts'), () => import('./features/cluster/changes/commands.ts')],
  ],
  [
    'store',
    [
      () => import('./features/storage/objects/commands.ts'),
      () => import('./features/storage/s3/commands.ts'),
      () => import('./features/maintenance/disks/commands.ts'),
      async () => {
        const { commandsFor } = await import('./features/maintenance/backups/commands.ts');
        return { commands: commandsFor(async () => (await import('./features.ts')).features) };
      },
    ],
  ],
]);

export async function loadProgram(command = ''): Promise<ProgramSpec> {
  const declarations = FREQUENT_COMMANDS.get(command);
  if (declarations === undefined) return (await import('./program.ts')).robonetProgram;
  const groups = (await Promise.all(declarations.map((load) => load()))).flatMap(({ commands }) => commands);
  return programWith(groups.filter((group) => !('parent' in group) || group.parent === command));
}
