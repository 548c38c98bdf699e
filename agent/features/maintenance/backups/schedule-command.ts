/** `store backup` with `--on`, `--every` or `--off`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/lib/approvals/approval.ts';
import { counted } from '#agent/lib/objects/wording.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { placeOf } from './backup-command.ts';
import type { Destination } from './contract.ts';
import { keepOfSchedule } from './generations.ts';
import { refuseRemoteAddress } from './remote-address.ts';
import { findingOf, problemOf } from './report.ts';

/** How long a new schedule's first run is followed: long enough to see a wrong folder or a missing disk. */
const FOLLOW_MS = 30 * SECOND;
const POLL_MS = 250;

export async function schedule(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output } = context;
  const client = clientFor(invocation);
  const node = invocation.text('on');
  const everyMs = invocation.number('every');
  const dryRun = invocation.flag('dryRun');
  const typed = invocation.argument(0) ?? '';
  refuseRemoteAddress(typed);
  const path = typed.replaceAll(/\/+/g, '/').replace(/(?<=.)\/$/, '');
  if (invocation.flag('off')) {
    const { request } = await client.call('backups.forget', {
      ...(node === undefined ? await placeOf(client, path) : { node, path }),
      dryRun,
    });
    if (dryRun) return sayWould(context, `end the backups to ${path}`);
    await approved(client, { request, value: null }, context);
    output.document('store-backups', { backups: await client.call('backups.list', {}) });
    output.line(printable(`ended the backups to ${path}; its files stay`));
    return undefined;
  }
  if (node === undefined)
    throw new Fault('RN-CLI-001', '--every needs the node that has the disk', { next: 'Add --on NODE.' });
  const place = { host: node, path };
  let before = await client.call('backups.list', {});
  const isRunning = async (): Promise<boolean> =>
    (await client.call('backups.run', { node, path, dryRun: true }, { signal: context.signal })).isRunning;
  const hasEnded = async (): Promise<boolean> =>
    !(await isRunning().catch((cause: unknown) => {
      if (!isFault(cause, 'RN-MESH-023')) throw cause;
      throw new Fault('RN-MESH-023', `the link to ${node} was lost during its run`, {
        cause,
        effect: 'The run may be unfinished. Earlier generations, and what it has copied, can be restored.',
        next: `Run the command again when ${node} is back; it resumes.`,
      });
    }));
  if (everyMs === undefined) {
    if (invocation.number('keep') !== undefined || invocation.flag('systemDisk'))
      throw new Fault('RN-CLI-001', '--keep and --system-disk change a schedule', {
        next: 'Add --every with its interval.',
      });
    // That run has listed the store already, so its result says nothing about what was stored since.
    if (!dryRun && (await isRunning())) {
      const note = systemClock.after(2 * SECOND, () =>
        output.note(printable(`waiting for the run that is under way on ${node}; another one follows`)),
      );
      await nextResult(client, place, before, context.signal, hasEnded).finally(() => clearTimeout(note));
      before = await client.call('backups.list', {});
    }
    await client.call('backups.run', { node, path, dryRun });
    if (dryRun) return sayWould(context, `start the backup to ${path} on ${node}`);
  } else {
    const known = before.find((each) => each.host === node && each.path === path);
    const keep =
      invocation.number('keep') ?? keepOfSchedule(everyMs, known?.schedule ?? undefined, known?.lastGood?.keep);
    const { request } = await client.call('backups.schedule', {
      node,
      path,
      everyMs,
      keep,
      systemDisk: invocation.flag('systemDisk'),
      dryRun,
    });
    const what = `to ${path} on ${node} every ${formatLimit(everyMs)}, keeping ${counted(keep, 'generation')}`;
    if (dryRun) return sayWould(context, `back up ${what}`);
    await approved(client, { request, value: null }, context);
    output.line(printable(`scheduled a backup ${what}`));
    output.note(
      'the backup is encrypted: save the output of `robonet store key` somewhere else, or it is useless without this mesh',
    );
  }
  const follow = (): Promise<Destination | undefined> => {
    const deadline = systemClock.mono() + FOLLOW_MS;
    return nextResult(client, place, before, context.signal, () => systemClock.mono() >= deadline);
  };
  let result = await follow();
  if (everyMs === undefined && result === undefined) {
    output.note(printable(`waiting for ${node}; Ctrl-C leaves the run going`));
    for (let isOver = false; !isOver && result === undefined; result = await follow()) isOver = await hasEnded();
  }
  output.document('store-backups', { backups: await client.call('backups.list', {}) });
  // The run has just ended, whatever this computer's clock says.
  const problem = result && problemOf(result, (result.lastFailure ?? result.lastGood)?.at ?? systemClock.wall());
  // This run clears it, and it may not have been seen.
  const earlier = before.find(({ host, path: folder }) => host === result?.host && folder === path);
  const found = earlier && findingOf(earlier);
  if (found !== undefined && !output.json) output.complain(printable(`an earlier run ${found}`));
  if (problem !== undefined) {
    if (!output.json) output.complain(printable(problem.text), printable(`  ${problem.next}`));
    if (problem.code !== 'BACKUP_DAMAGED' || (result?.lastGood?.vanished ?? 0) > 0) return EXIT.failed;
  }
  if (result === undefined && everyMs === undefined) {
    if (!output.json)
      output.complain(
        printable(`the run on ${node} ended without a result`),
        '  See `robonet status`, and run the backup again.',
      );
    return EXIT.failed;
  }
  if (result?.lastGood == null) {
    output.line(printable(`${node} has not finished the run yet; \`robonet store backups\` will show its result`));
    return undefined;
  }
  const { generation, objects, bytes } = result.lastGood;
  output.line(`generation ${generation} is complete: ${counted(objects, 'object')} (${formatBytes(bytes)})`);
  return undefined;
}

type Place = Pick<Destination, 'host' | 'path'>;

/** The result of a run that `before` does not have. Undefined if none has come when `isOver` says so. */
async function nextResult(
  client: AgentClient,
  place: Place,
  before: readonly Destination[],
  signal: AbortSignal,
  isOver: () => Promise<boolean> | boolean,
): Promise<Destination | undefined> {
  const runOf = ({ host, lastGood, lastFailure }: Destination): string => `${host} ${lastGood?.at} ${lastFailure?.at}`;
  const known = new Set(before.map(runOf));
  for (; ; await systemClock.sleep(POLL_MS)) {
    // Asked first, so that a result which arrives meanwhile is seen.
    const isLastLook = await isOver();
    const backups = await client.call('backups.list', {}, { signal });
    const found = matching(backups, place).find(
      (each) => (each.lastGood ?? each.lastFailure) !== null && !known.has(runOf(each)),
    );
    if (found !== undefined || isLastLook) return found;
  }
}

/** Several nodes may use the same path. A node that was not given by its name matches any of them. */
function matching(backups: readonly Destination[], place: Place): Destination[] {
  const atPath = backups.filter(({ path }) => path === place.path);
  const named = atPath.filter(({ host }) => host === place.host);
  return named.length > 0 ? named : atPath;
}
