/**
 * Records each node's hardware, to recognise a machine that returns with a new identity. Any machine can claim a MAC
 * address, so a match only leads to an offer to restore it.
 */
import { ignoreFault } from '#core/errors/fault.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { DATA_DISK_SKILL } from '#agent/platform/state/data-disk.ts';
import { CONFIG_LIMITS } from './public/limits.ts';
import type { Entry } from './public/records.ts';

const FILE = { name: 'boards.json', isCache: true };
/**
 * The delay before the hardware is recorded after a change, because a new node's capabilities arrive shortly after it
 * joins.
 */
const SETTLE_MS = 2_000;
/**
 * The timeout for asking a voter for its hardware records. It is short because the page asks whenever it lists a
 * waiting machine.
 */
const ASK_MS = 3_000;

interface Board {
  readonly aid: string;
  readonly name: string;
  readonly joinedAt: number;
  readonly labels: Readonly<Record<string, string>>;
  /**
   * The machine's MAC addresses. Empty if two nodes that were online together had the same address, as agents on one
   * machine do.
   */
  readonly macs: readonly string[];
  /** Whether the node was a voter when it was last online. Absent if that was not recorded. */
  readonly wasVoter?: boolean | undefined;
  /** The ID of the node's data disk, as its `DATA_DISK_SKILL` skill announces it. */
  readonly dataDisk?: string | undefined;
}

/** A member, or a machine that has been waiting since `joinedAt`. */
type Machine = Pick<NodeView, 'aid' | 'name' | 'fingerprint' | 'address' | 'capabilities' | 'joinedAt'>;

export interface Reflashed {
  readonly member: Machine;
  readonly former: Board;
}

const hasMac = ({ capabilities }: Machine, macs: readonly string[]): boolean =>
  capabilities?.macs.some((mac) => macs.includes(mac)) === true;

/**
 * Keeps the record of each node's hardware current, and calls `onReflashed` if a machine seems to have been re-flashed.
 * Writes only when a node has changed. Returns a function that stops the recording.
 */
export function rememberBoards(platform: Platform, onReflashed: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const update = (): void => {
    timer = undefined;
    try {
      record(platform);
      if (findReflashed(platform).length > 0) onReflashed();
    } catch (error) {
      platform.log('warning', `the members' hardware was not recorded: ${messageOf(error)}`);
    }
  };
  const schedule = (): void => {
    timer ??= systemClock.after(SETTLE_MS, update).unref();
  };
  const stops = [
    platform.members.onChange(schedule),
    platform.store.onChange('approved/', schedule),
    platform.node.onEvent(({ code }) => {
      if (code === 'ADMIT_REQUESTED') schedule();
    }),
  ];
  return () => {
    clearTimeout(timer);
    for (const stop of stops) stop();
  };
}

/**
 * Returns the online nodes and waiting machines that seem to replace an absent identity, mainly by their MAC addresses.
 * Other hardware counts too if it is the successor of a closed identity, or has the name of a removed node.
 */
export function findReflashed({ state, members, node }: Platform, boards = readBoards(state)): readonly Reflashed[] {
  const online = members.online();
  const onlineAids = new Set(online.map(({ aid }) => aid));
  const absent = boards.filter(({ aid }) => !onlineAids.has(aid));
  if (absent.length === 0) return [];
  const { requests, closed } = node.status();
  const successors = new Map(closed.map(({ aid, successor }) => [aid, successor?.aid]));
  const unclaimed = absent.filter(({ aid }) => successors.get(aid) === undefined);
  const isRemovedInOrder = (aid: string): boolean => !members.get(aid) && node.credentials.removal(aid) !== 'bar';
  const waiting = requests.map((request) => ({ ...request, joinedAt: request.since }));
  return [...online, ...waiting].flatMap((member) => {
    const matching = unclaimed.filter(
      ({ macs, joinedAt }) => joinedAt < (member.joinedAt ?? 0) && hasMac(member, macs),
    );
    // After several attempts with new cards, the first identity still has the apps.
    const former =
      absent.find(({ aid }) => successors.get(aid) === member.aid) ??
      matching.find(({ aid }) => members.get(aid) !== undefined) ??
      matching.at(-1) ??
      unclaimed.findLast(({ aid, name }) => name === member.name && isRemovedInOrder(aid));
    return former === undefined ? [] : [{ member, former }];
  });
}

/**
 * Like `findReflashed`, but also uses the voters' hardware records. A node that joined later, such as the re-flashed
 * machine itself, has never seen the former identity.
 */
export async function findReflashedInMesh(platform: Platform): Promise<readonly Reflashed[]> {
  const { members, rpc, state } = platform;
  const voters = members.online().filter(({ self, voter }) => voter && !self);
  const answers = await Promise.all(
    voters.map(({ aid }) => rpc.call(aid, 'config.absent-boards', {}, { timeoutMs: ASK_MS }).catch(ignoreFault)),
  );
  const known = [...readBoards(state), ...answers.flatMap((boards) => boards ?? [])];
  // This node may know an identity from the log without ever having seen its hardware.
  const best = [...Map.groupBy(known, ({ aid }) => aid).values()].flatMap(
    (records) => records.find(({ macs }) => macs.length > 0) ?? records.slice(0, 1),
  );
  return findReflashed(platform, best);
}

/** Returns this node's hardware records of the identities that are not online. */
export function absentBoards({ state, members }: Platform): readonly Board[] {
  const online = new Set(members.online().map(({ aid }) => aid));
  return readBoards(state).filter(({ aid }) => !online.has(aid));
}

/** Returns the name, labels and node settings that a re-flashed machine gets back, by key. */
export function settingsOf(former: Board, entries: readonly Entry[]): Record<string, unknown> {
  const own = entries.filter(({ scope }) => scope === `node:${former.aid}`);
  return Object.fromEntries([
    ['name', former.name],
    ...Object.entries(former.labels).map(([key, value]): [string, unknown] => [`labels.${key}`, value]),
    ...own.map(({ key, value }): [string, unknown] => [key, value]),
  ]);
}

/**
 * Whether the former node may still be running its apps. A pinned app outlives its agent, so any other machine that
 * responds at the former address counts.
 */
export async function mayBeRunning({ members, node }: Platform, { member, former }: Reflashed): Promise<boolean> {
  const { liveness = 'left', address = null } = members.get(former.aid) ?? {};
  if (liveness === 'left') return false;
  if (liveness !== 'stopped' && !members.hasFailed(former.aid)) return true;
  const hostOf = (text: string | null): string | undefined => text?.replace(/:\d+$/, '');
  if (address === null || hostOf(address) === hostOf(member.address)) return false;
  return (await node.probePort(address)) !== 'unreachable';
}

function record({ state, members }: Platform): void {
  const before = readBoards(state);
  const boards = new Map(before.map((board) => [board.aid, board]));
  const macs = members.online().flatMap(({ capabilities }) => [...new Set(capabilities?.macs)]);
  const holders = Map.groupBy(macs, (mac) => mac);
  // Offline members count too: a board may lose power seconds after it was renamed.
  for (const { aid, name, self, voter, joinedAt, liveness, capabilities } of members.list()) {
    if (self || capabilities === null) continue;
    const hasTwin = liveness === 'up' && capabilities.macs.some((mac) => (holders.get(mac)?.length ?? 0) > 1);
    const isShared = boards.get(aid)?.macs.length === 0 || hasTwin;
    boards.set(aid, {
      aid,
      name,
      joinedAt: joinedAt ?? 0,
      labels: capabilities.labels ?? {},
      macs: isShared ? [] : capabilities.macs,
      wasVoter: voter || (liveness !== 'up' && boards.get(aid)?.wasVoter),
      dataDisk: capabilities.skills.find((skill) => skill.startsWith(DATA_DISK_SKILL))?.slice(DATA_DISK_SKILL.length),
    });
  }
  const after = [...boards.values()].slice(-CONFIG_LIMITS.boardsMax);
  if (JSON.stringify(after) !== JSON.stringify(before)) state.file(FILE).writeJson(after);
}

function readBoards(state: FeatureState): readonly Board[] {
  return state.file(FILE).readJson((json) => [...(json as Board[])]).value ?? [];
}
