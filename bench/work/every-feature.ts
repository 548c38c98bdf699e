/** Uses the everyday features once, through the command line of one agent. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChecked } from '#test/lan/lab/command.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const COMMAND_MS_MAX = 120_000;
const WORKFLOW = 'name: hello\nsteps: { greet: { run: echo hello } }\n';

/** Throws if a command fails. `folder` takes their files. */
export async function useEveryFeature(socket: string, folder: string): Promise<void> {
  writeFileSync(join(folder, 'hello.yaml'), WORKFLOW);
  writeFileSync(join(folder, 'numbers'), Array.from({ length: 300_000 }, (_, number) => number).join('\n'));
  const commands = [
    'kv put greeting hello',
    'config set tasks_per_user 9 --yes',
    'service run idle --replicas 3 --yes -- sleep 3600',
    'worker start echo --all -- echo {}',
    'pool submit echo hello --wait',
    'workflow run FOLDER/hello.yaml',
    'top --once',
    'logs --since 1m',
    'alerts',
    'store put FOLDER/numbers numbers',
    'store get numbers FOLDER/copy',
    'status',
  ];
  for (const command of commands) {
    const startedAt = performance.now();
    await runChecked([robonetProgram(), '--socket', socket, ...command.replaceAll('FOLDER', folder).split(' ')], { timeoutMs: COMMAND_MS_MAX });
    process.stderr.write(`scatter: ${command}: ${(performance.now() - startedAt).toFixed(0)} ms\n`);
  }
}
