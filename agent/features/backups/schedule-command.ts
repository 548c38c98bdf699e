/** `store backup` with `--on`, `--every` or `--off`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/approvals/approval.ts';
import { counted } from '#agent/features/objects/wording.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import { placeOf } from './backup-command.ts';
import type { Destination } from './contract.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import { problemOf } from './report.ts';

/** How long a new schedule's first run is followed: long enough to see a wrong folder or a missing disk. */
const FOLLOW_MS = 30 * SECOND;
const POLL_MS = 250;

export async function schedule(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output } = context;
  const [client, node, everyMs, dryRun] = [clientFor(invocation), invocation.text('on'), invocation.number('every'), invocation.flag('dryRun')];
  const path = (invocation.argument(0) ?? '').replaceAll(/\/+/g, '/').replace(/(?<=.)\/$/, '');
  if (invocation.flag('off')) {
    const { request } = await client.call('backups.forget', { ...(node === undefined ? await placeOf(client, path) : { node, path }), dryRun });
    if (dryRun) return sayWould(context, `end the backups to ${path}`);
    await approved(client, { request, value: null }, context);
    output.document('store-backups', { backups: await client.call('backups.list', {}) });
    output.line(printable(`ended the backups to ${path}; its files stay`));
    return undefined;
  }
  if (node === undefined) throw new Fault('RN-CLI-001', '--every needs the node that has the disk', { next: 'Add --on NODE.' });
  const before = await client.call('backups.list', {});
  if (everyMs === undefined) {
    if (invocation.number('keep') !== undefined || invocation.flag('systemDisk'))
      throw new Fault('RN-CLI-001', '--keep and --system-disk change a schedule', { next: 'Add --every with its interval.' });
    await client.call('backups.run', { node, path, dryRun });
    if (dryRun) return sayWould(context, `start the backup to ${path} on ${node}`);
  } else {
    const daysOfRuns = Math.min(LIMITS.keepMax, Math.max(LIMITS.keepDefault, Math.ceil((LIMITS.keepDefault * DAY) / everyMs)));
    const keep = invocation.number('keep') ?? before.find((each) => each.host === node && each.path === path)?.schedule?.keep ?? daysOfRuns;
    const { request } = await client.call('backups.schedule', { node, path, everyMs, keep, systemDisk: invocation.flag('systemDisk'), dryRun });
    const what = `to ${path} on ${node} every ${formatLimit(everyMs)}, keeping ${counted(keep, 'generation')}`;
    if (dryRun) return sayWould(context, `back up ${what}`);
    await approved(client, { request, value: null }, context);
    output.line(printable(`scheduled a backup ${what}`));
    output.note('the backup is encrypted: save the output of `robonet store key` somewhere else, or it is useless without this mesh');
  }
  const follow = (): Promise<Destination | undefined> => nextResult(client, { host: node, path }, before, context.signal);
  let result = await follow();
  if (everyMs === undefined && result === undefined) {
    output.note(printable(`waiting for ${node}; Ctrl-C leaves the run going`));
    for (let isRunning = true; isRunning && result === undefined; result = await follow())
      ({ isRunning } = await client.call('backups.run', { node, path, dryRun: true }, { signal: context.signal }));
  }
  output.document('store-backups', { backups: await client.call('backups.list', {}) });
  const problem = result && problemOf(result, Date.now());
  if (problem !== undefined) {
    if (!output.json) output.complain(printable(problem.text), printable(`  ${problem.next}`));
    if (problem.code !== 'BACKUP_DAMAGED' || (result?.lastGood?.lostGenerations ?? 0) + (result?.lastGood?.lostVersions ?? 0) > 0) return EXIT.failed;
  }
  if (result === undefined && everyMs === undefined) {
    if (!output.json) output.complain(printable(`the run on ${node} ended without a result`), '  See `robonet status`, and run the backup again.');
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

async function nextResult(
  client: AgentClient,
  place: Pick<Destination, 'host' | 'path'>,
  before: readonly Destination[],
  signal: AbortSignal,
): Promise<Destination | undefined> {
  const runOf = ({ host, lastGood, lastFailure }: Destination): string => `${host} ${lastGood?.at} ${lastFailure?.at}`;
  const known = new Set(before.map(runOf));
  for (const deadline = performance.now() + FOLLOW_MS; performance.now() < deadline && !signal.aborted; await sleep(POLL_MS)) {
    const backups = await client.call('backups.list', {}, { signal });
    // Several nodes may use the same path. A node that was not given by its name matches any of them.
    const atPath = backups.filter(({ path }) => path === place.path);
    const named = atPath.filter(({ host }) => host === place.host);
    const found = (named.length > 0 ? named : atPath).find((each) => (each.lastGood ?? each.lastFailure) !== null && !known.has(runOf(each)));
    if (found !== undefined) return found;
  }
  return undefined;
}
