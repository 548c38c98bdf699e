/** Uses the everyday features once, through the command line. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CommandResult, describeResult, runCommand, startCommand } from '#test/lan/lab/command.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const COMMAND_MS_MAX = 120_000;
const APPROVAL_POLL_MS = 100;
const WORKFLOW = 'name: hello\nsteps: { greet: { run: echo hello } }\n';

export interface FeatureUse {
  readonly command: string;
  readonly ms: number;
  readonly failure: string | null;
}

interface Mesh {
  readonly socket: string;
  /** The last node to join, which in a large mesh is a gateway of the file store. */
  readonly newest: { readonly name: string; readonly socket: string };
  readonly otherVoterSockets: () => Promise<readonly string[]>;
  /** Waits until the mesh is idle. It is called before each command. */
  readonly rest: () => Promise<void>;
}

/**
 * Runs a command of each everyday feature, and returns each command's time and failure. The commands' files go into
 * `folder`.
 */
export async function useEveryFeature(mesh: Mesh, folder: string): Promise<readonly FeatureUse[]> {
  writeFileSync(join(folder, 'hello.yaml'), WORKFLOW);
  writeFileSync(join(folder, 'numbers'), Array.from({ length: 300_000 }, (_, number) => number).join('\n'));
  const commands = [
    'kv put greeting hello',
    'config set tasks_per_user 9 --yes',
    'service run idle --replicas 3 --yes -- sleep 3600',
    'service stop idle',
    'worker start echo --all -- echo {}',
    'pool submit echo hello --wait',
    'worker stop echo',
    'workflow run FOLDER/hello.yaml',
    'top --once',
    'logs --since 1m',
    'alerts',
    'status',
    // The file store needs other nodes that have its key.
    'node verify a1',
    'node verify a2',
    'store put FOLDER/numbers numbers',
    'store put FOLDER/hello.yaml hello.yaml',
    'store get numbers FOLDER/copy',
    `node verify ${mesh.newest.name}`,
  ];
  const onNewest = ['store put FOLDER/numbers more-numbers', 'store get numbers FOLDER/second-copy'];
  const uses: FeatureUse[] = [];
  for (const command of [...commands, ...onNewest]) {
    await mesh.rest();
    const { socket } = onNewest.includes(command) ? mesh.newest : mesh;
    const result = await runApproved({ ...mesh, socket }, command.replaceAll('FOLDER', folder).split(' '));
    const ms = result.elapsedMs;
    const failure = result.code === 0 ? null : describeResult(result);
    uses.push({ command, ms, failure });
    process.stderr.write(`scatter: ${command}: ${ms.toFixed(0)} ms${failure === null ? '' : `, failed: ${failure}`}\n`);
  }
  return uses;
}

/**
 * Runs a command, and approves it on the other voters if it requests that. A mesh that has run for some minutes has
 * promoted further voters.
 */
async function runApproved({ socket, otherVoterSockets }: Mesh, words: readonly string[]): Promise<CommandResult> {
  const running = startCommand([robonetProgram(), '--socket', socket, ...words], { timeoutMs: COMMAND_MS_MAX });
  while ((await Promise.race([running.ended, sleep(APPROVAL_POLL_MS)])) === undefined) {
    const [, request] = /robonet approve (\w+)/.exec(running.stderr()) ?? [];
    if (request === undefined) continue;
    await Promise.all(
      (await otherVoterSockets()).map((voter) => runCommand([robonetProgram(), '--socket', voter, 'approve', request])),
    );
    break;
  }
  return running.ended;
}
