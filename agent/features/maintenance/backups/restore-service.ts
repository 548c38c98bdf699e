/** The handlers of restores, and what `status` reports about them. */
import { endRestore, resumeRestore } from './public/restore-remedies.ts';
import { json } from 'node:stream/consumers';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Problem, Service } from '#agent/platform/feature.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { ANY_NODE } from './model/keys.ts';
import { newestCopyAt } from './model/newest-copy.ts';
import type { Destination } from './model/schemas.ts';
import type { Parts } from './operations/parts.ts';
import type { restoreContract } from './restore-contract.ts';
import { faultIn } from './operations/restore-attempt.ts';
import {
  describeRestore,
  parseLines,
  type RestoreEvent,
  restoreOperation,
  restoreRequest,
  subjectOf,
} from './public/restore.ts';
import { followRestoreHere, planRestoreHere, startRestoreHere } from './operations/restore-requests.ts';
import { isRemoteAddress } from './storage/address.ts';
import { errors } from './storage/errors.ts';

type Declared = typeof restoreContract;
type All = Service<'backups'>;
interface Handlers {
  readonly api: Pick<All['api'], keyof Declared['api']>;
  readonly rpc: Pick<All['rpc'], keyof Declared['rpc']>;
  readonly streams: Pick<All['streams'], keyof Declared['streams']>;
}

export function restoreHandlers(parts: Parts): Handlers {
  const { platform, restores } = parts;
  const { authority, members } = platform;
  /**
   * Returns the admin that a restore acts as. Prefers the session token for this node, because other nodes accept only
   * a token that was signed for this node.
   */
  const adminOf = (by: Principal, session: string | undefined): Principal => {
    const own = authority.ofPeer(members.self().aid, session);
    return { ...(own.key !== undefined && own.key === by.key ? own : by), role: 'admin' };
  };
  return {
    api: {
      'backups.locate': (wanted, { principal }) => locate(parts, wanted, principal),
      'backups.plan-restore': ({ node, ...input }, { principal, signal }) =>
        parseLines(platform.as(principal).streams.open(node, 'backups.plan-here', input, { signal })),
      'backups.start-restore': ({ node, ...input }, { principal }) =>
        platform.as(principal).rpc.call(node, 'backups.start-here', input),
      'backups.follow-restore': ({ node, ...input }, { principal, signal }) =>
        parseLines(platform.as(principal).streams.open(node, 'backups.follow-here', input, { signal })),
      'backups.restores': () => restores.all().map((each) => restoreOperation.parse(each)),
      'backups.cancel-restore': ({ id }) => restores.cancel(id).then(() => null),
    },
    rpc: {
      'backups.start-here': ({ id, session }, { principal }) =>
        startRestoreHere(parts, id, adminOf(principal, session)).then(() => null),
    },
    streams: {
      'backups.plan-here': ({ request, key, verifies, session }, { principal, signal }) => {
        const isFolder = !isRemoteAddress(request.from, true);
        if (
          (isFolder && !request.from.startsWith('/')) ||
          (request.app === undefined ? request.as : request.volume) !== undefined
        )
          throw new Fault(
            ERROR_CODE.invalidCommandLine,
            'a folder must be absolute, `as` needs `app`, and `app` excludes `volume`',
          );
        // The node that the request came through decides whether its credentials count.
        const by = { ...adminOf(principal, session), node: principal.node };
        return asLines(planRestoreHere(parts, { request, key, verifies }, by, signal));
      },
      'backups.follow-here': ({ id, session }, { principal, signal }) =>
        asLines(followRestoreHere(parts, id, adminOf(principal, session), signal)),
    },
  };
}

async function* asLines(events: AsyncIterable<RestoreEvent>): AsyncGenerator<Uint8Array> {
  for await (const event of events) yield Buffer.from(`${JSON.stringify(event)}\n`);
}

/**
 * Restores volumes for `backups.restore-app`, and returns the date of their data. Acts with the agent's rights, so it
 * reads only a backup that this node's schedule writes. With `confirmedAt`, it uses no run that began after that one.
 */
export async function restoreScheduled(
  parts: Parts,
  from: string,
  volume: string,
  isDryRun: boolean,
  caller: AbortSignal,
  confirmedAt?: number,
): Promise<number | null> {
  const schedule = parts.scheduler.ownSchedule(from);
  const { authority, signal } = parts.platform;
  const by = authority.ofAgent('backups');
  const plan = (asOf?: number): Promise<RestoreEvent[]> =>
    Array.fromAsync(
      planRestoreHere(parts, { request: restoreRequest.parse({ from, volume, asOf }), verifies: isDryRun }, by, signal),
    );
  const hasLaterRun = async (): Promise<boolean> => {
    const { isRunning } = await parts.scheduler.runNow(from, false, true);
    const { lastGood, lastFailure = null } = parts.registry.find(schedule) ?? {};
    return isRunning || lastFailure !== null || lastGood?.at !== confirmedAt;
  };
  let events = await plan();
  const plannedAt = events.find((event) => event.kind === 'plan')?.summary.at ?? 0;
  // Without a later run, a later date only shows that this node's clock is ahead.
  if (plannedAt > (confirmedAt ?? Infinity) && (await hasLaterRun())) events = await plan(confirmedAt);
  const { id, summary } = events.find((event) => event.kind === 'plan') ?? {};
  if (id !== undefined && !isDryRun) {
    await startRestoreHere(parts, id, by);
    do events = await Array.fromAsync(followRestoreHere(parts, id, by, caller));
    while (events.at(-1)?.kind !== 'end');
  }
  const fault = faultIn(events);
  if (fault !== undefined) throw new Fault(errors.appPartlyRestored, fault.message);
  return summary?.at ?? null;
}

async function locate(
  { platform, registry, scheduler }: Parts,
  { from, app, on }: ParsedInputOf<Api['backups.locate']>,
  by: Principal,
): Promise<OutputOf<Api['backups.locate']>> {
  const { members } = platform;
  const online = members.online().filter(({ access }) => access?.rights.work !== false);
  const known = registry.readable(from);
  const copiedAt = (backup: Destination): number => (app === undefined ? 0 : (newestCopyAt(backup, app) ?? 0));
  const ranAt = ({ lastGood }: Destination): number => lastGood?.at ?? 0;
  const rankOf = (backup: Destination): number => {
    // The record of an earlier release does not list the removed apps that a scheduled backup still has.
    const mayHaveApp = backup.schedule !== null || copiedAt(backup) > 0;
    const isReachable = backup.host === ANY_NODE || online.some(({ name }) => name === backup.host);
    return 2 * Number(mayHaveApp) + Number(isReachable);
  };
  known.sort((a, b) => rankOf(b) - rankOf(a) || copiedAt(b) - copiedAt(a) || ranAt(b) - ranAt(a));
  const path = from ?? known[0]?.path;
  if (path === undefined) {
    await scheduler.refuseDuringFirstRun(undefined);
    throw new Fault(errors.backupNotFound, 'this mesh knows no backup', {
      next: inTerminal('Add --from TARGET, and --key-file FILE if another mesh made it.'),
    });
  }
  if (isRemoteAddress(path, true)) {
    const schedule = registry.schedules().find((each) => each.path === path);
    const { aid, name } =
      online.find((node) => node.aid === (schedule && scheduler.runnerOf(schedule))) ?? members.self();
    return { from: path, node: { aid, name } };
  }

  // The disk may have been moved to another node.
  const hosts = known.filter((each) => each.path === path).map(({ host }) => host);
  const names = new Set([...hosts.filter((host) => host === on), ...hosts, on, ...online.map(({ name }) => name)]);
  for (const { aid, name } of [...names].flatMap((each) => online.filter((node) => node.name === each)).slice(0, 16)) {
    const files = await json(
      platform.as(by).streams.open(aid, 'backups.read-here', { path, folder: 'generations/' }),
    ).catch((error: unknown) => (isFault(error) ? undefined : Promise.reject(error)));
    if (Array.isArray(files) && files.length > 0) return { from: path, node: { aid, name } };
  }
  const host = online.find(({ name }) => hosts.includes(name));
  if (host !== undefined) return { from: path, node: { aid: host.aid, name: host.name } };
  const offline = members.list().find(({ name, self, liveness }) => hosts.includes(name) && !self && liveness !== 'up');
  return { from: path, node: null, ...(offline && { offlineNode: offline.name }) };
}

export function restoreProblems({ platform, restores }: Parts): Problem[] {
  return restores.all().map((restore): Problem => {
    const { id, node, request, failure, operation } = restore;
    const app = subjectOf(request);
    const resume = resumeRestore(app, { node, id });
    const end = endRestore(id, app);
    const name = platform.members.get(node)?.name ?? 'a node that has left';
    const what = describeRestore(request);
    const common = {
      code: 'RESTORE_STOPPED',
      severity: 'warning',
      scope: 'mesh',
      subject: app ?? request.from,
    } as const;
    if (restores.isRunning(restore) && operation?.isStuck === true)
      return {
        ...common,
        text: `${what} makes no progress on ${name}: ${operation.activity}`,
        ...advise`It goes on by itself once it can. To give it up, run ${end}.`,
      };
    if (restores.isRunning(restore))
      return {
        ...common,
        code: 'RESTORE_RUNNING',
        severity: 'notice',
        text: `${what} is running on ${name}`,
        next: `Follow it, and sign what it waits for, with \`${resume.command}\`.`,
      };
    if (failure !== null)
      return {
        ...common,
        text: `${what} has stopped: ${failure}`,
        ...advise`Continue it with ${resume}, or end it with ${end}.`,
      };
    return {
      ...common,
      text: `${what} resumes when ${name} is back${operation?.canMove === true ? ', or on another node' : ''}`,
      ...advise`Start that node, or end the restore with ${end}.`,
    };
  });
}
