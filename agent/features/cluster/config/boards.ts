/** Remembers the MAC addresses, name and labels of each member, to recognise a board that returns with a new identity. */
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { CONFIG_LIMITS } from './public/limits.ts';

const FILE = { name: 'boards.json', isCache: true };
/** A new member's capabilities arrive shortly after it. */
const SETTLE_MS = 2_000;

interface Board {
  readonly aid: string;
  readonly name: string;
  readonly joinedAt: number;
  readonly labels: Readonly<Record<string, string>>;
  /** Empty if two members that were online together had the same address, as agents on one machine do. */
  readonly macs: readonly string[];
}

export interface Reflashed {
  readonly member: NodeView;
  readonly former: Board;
}

const hasMac = ({ capabilities }: NodeView, macs: readonly string[]): boolean =>
  capabilities?.macs.some((mac) => macs.includes(mac)) === true;

/** Writes only when a member has changed. Returns the function that stops it. */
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
  const stops = [platform.members.onChange(schedule), platform.store.onChange('approved/', schedule)];
  return () => {
    clearTimeout(timer);
    for (const stop of stops) stop();
  };
}

export function findReflashed({ state, members }: Platform): readonly Reflashed[] {
  const online = members.online();
  const onlineAids = new Set(online.map(({ aid }) => aid));
  const absent = readBoards(state).filter(({ aid }) => !onlineAids.has(aid));
  return online.flatMap((member) => {
    const former = absent.findLast(({ macs, joinedAt }) => joinedAt < (member.joinedAt ?? 0) && hasMac(member, macs));
    return former === undefined ? [] : [{ member, former }];
  });
}

function record({ state, members }: Platform): void {
  const before = readBoards(state);
  const boards = new Map(before.map((board) => [board.aid, board]));
  const macs = members.online().flatMap(({ capabilities }) => [...new Set(capabilities?.macs)]);
  const holders = Map.groupBy(macs, (mac) => mac);
  // Offline members count too: a board may lose power seconds after it was renamed.
  for (const { aid, name, self, joinedAt, liveness, capabilities } of members.list()) {
    if (self || capabilities === null) continue;
    const hasTwin = liveness === 'up' && capabilities.macs.some((mac) => (holders.get(mac)?.length ?? 0) > 1);
    const isShared = boards.get(aid)?.macs.length === 0 || hasTwin;
    boards.set(aid, {
      aid,
      name,
      joinedAt: joinedAt ?? 0,
      labels: capabilities.labels ?? {},
      macs: isShared ? [] : capabilities.macs,
    });
  }
  const after = [...boards.values()].slice(-CONFIG_LIMITS.boardsMax);
  if (JSON.stringify(after) !== JSON.stringify(before)) state.file(FILE).writeJson(after);
}

function readBoards(state: FeatureState): readonly Board[] {
  return state.file(FILE).readJson((json) => [...(json as Board[])]).value ?? [];
}
