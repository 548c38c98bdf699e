/** Groups the subcommands of the largest commands by the job that they do, so that `--help` shows the alternatives side by side. */
import { under, type VerbSpec } from '#core/node/command-line/verb.ts';

/** Maps each heading to the names of its subcommands, with the usual one first. */
type Sections = Readonly<Record<string, readonly string[]>>;

const SECTIONS = new Map<string, Sections>([
  [
    'node',
    {
      'Let a machine in': ['confirm', 'verify', 'prepare', 'allow'],
      'Take a node out': ['drain', 'retire', 'forget', 'close', 'bar', 'unbar'],
      'Recover from a failure': ['take-over', 'restore'],
      'Change a node': ['rename', 'label', 'network', 'time', 'interfaces', 'remote', 'away', 'holds'],
    },
  ],
  [
    'app',
    {
      'Install and remove': ['up', 'install', 'search', 'catalog', 'config', 'rename', 'down'],
      Inspect: ['list', 'ps', 'stats', 'logs', 'history', 'export'],
      'Update and undo': ['update', 'rollback', 'pin', 'unpin'],
      'Start, stop and move': ['restart', 'stop', 'start', 'move', 'address', 'spread'],
      'Work inside a container': ['exec', 'run', 'cp'],
    },
  ],
]);

/** Returns the command with its subcommands under their headings. A subcommand that no section names comes last. */
export function withHelpSections(command: VerbSpec): VerbSpec {
  const sections = SECTIONS.get(command.name);
  const { verbs } = command;
  if (sections === undefined || verbs === undefined) return command;
  const listed = Object.entries(sections).flatMap(([topic, names]) =>
    names.flatMap((name) =>
      under(
        topic,
        verbs.filter((verb) => verb.name === name),
      ),
    ),
  );
  const others = verbs.filter((verb) => !listed.some(({ name }) => name === verb.name));
  return { ...command, verbs: [...listed, ...under('Other', others)] };
}
