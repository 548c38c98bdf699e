/** A person at a laptop logs in to a board with the key of its seed, and gives it another release of the agent, in the middle of which the plug is pulled. */
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { Publisher } from '#test/lan/stage/releases.ts';
import type { Machine } from './machine.ts';

const NEXT = 'aaaaaaaaaaaa';
const FOLDER = '/var/tmp/releases';
const OPTIONS = ['-o', 'StrictHostKeyChecking=accept-new', '-o', 'ConnectTimeout=20', '-o', 'ServerAliveInterval=20'];

/** A command line that runs something on a board as root. */
export function onBoard(address: string, script: string): readonly string[] {
  return ['ssh', ...OPTIONS, `root@${address}`, script];
}

/** Returns when the board is a member again; with the release that it runs then, and the two that it may be. */
export async function cutWhileUpdating(
  machine: Pick<Machine, 'arch' | 'powerCut' | 'powerOn' | 'evidence'>,
  address: string,
  laptop: Host,
  withinMs: number,
): Promise<{ readonly runs: string; readonly either: readonly string[] }> {
  const agent: { readonly build: string } = JSON.parse(
    await laptop.check(onBoard(address, 'robonet version --json'), { timeoutMs: withinMs }),
  );
  const publisher = await Publisher.at(() => laptop.path(`${FOLDER}/${machine.arch}`), machine.arch);
  await publisher.publish('next.gz', [[agent.build, NEXT]]);
  const files = ['next.gz', 'next.gz.minisig', 'release.pub'].map((name) => `${FOLDER}/${machine.arch}/${name}`);
  await laptop.check(['scp', '-q', ...OPTIONS, ...files, `root@${address}:/root/`], { timeoutMs: withinMs });
  const script =
    'robonet update --file next.gz --key release.pub & until [ -e /var/lib/robonet/trial ]; do kill -0 $! || exit; sleep 0.5; done; echo on trial; wait';
  const updating = await laptop.start(onBoard(address, script), { timeoutMs: withinMs });
  await waitFor(
    'the release is on trial',
    { withinMs, evidence: () => updating.stderr() + machine.evidence() },
    () => updating.stdout().includes('on trial') || updating.child.exitCode !== null,
  );
  if (!updating.stdout().includes('on trial'))
    throw new Error(`the update ended before its trial: ${updating.stderr()}`);
  await machine.powerCut();
  updating.child.kill('SIGKILL');
  await updating.ended;
  await machine.powerOn();
  const back = await waitFor(
    'it is a member again',
    { withinMs, everyMs: 3_000, evidence: () => machine.evidence() },
    async () => {
      // `status` exits with 1, because the board's clock is wrong.
      const { stdout } = await laptop.run(
        onBoard(address, '[ ! -e /var/lib/robonet/trial ] && robonet status --json'),
        { timeoutMs: withinMs },
      );
      const status: StatusAnswer = JSON.parse(stdout);
      return status.state === 'member' ? status.agent.build : undefined;
    },
  );
  return { runs: back.value, either: [agent.build, NEXT] };
}
