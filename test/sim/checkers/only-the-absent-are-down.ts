/**
 * Whoever runs, and whom the network has reached for a while, is taken for dead by nobody: no latency, restart of others or
 * replaced connection is a reason. (M-17; that the absent are seen as absent is what the scenarios show.)
 */
import type { Millis } from '#core/time/time.ts';
import { isHonest, type MakeChecker } from './checker.ts';

/** Whatever was wrong before must be over for so long: a suspicion, a link that died, a dial that hangs. */
const CALM_MS: Millis = 20_000;

export const onlyTheAbsentAreDown: MakeChecker = (scene) => {
  const { world } = scene;
  const startedAt = new Map<string, Millis>();
  const isCalm = (aid: string): boolean => world.now - (startedAt.get(aid) ?? world.now) > CALM_MS;
  const isNew = (joinedAt: Millis | null, wall: Millis): boolean => joinedAt === null || wall - joinedAt < CALM_MS;
  return {
    name: 'only-the-absent-are-down',
    onRun({ lineage }) {
      startedAt.set(lineage.text, world.now);
      return undefined;
    },
    onView(machine, view) {
      const self = machine.lineage.text;
      const { wall } = machine.clock.at(world.now);
      if (
        view.state !== 'member' ||
        isNew(view.self.joinedAt, wall) ||
        !isHonest(scene, self) ||
        !isCalm(self) ||
        world.now - world.network.wholeSince <= CALM_MS
      )
        return undefined;
      const mistaken = view.nodes.find((node) => {
        const other = world.machines.find(({ lineage }) => lineage.text === node.aid);
        const isThere =
          other?.run?.view.state === 'member' &&
          isHonest(scene, node.aid) &&
          isCalm(node.aid) &&
          !isNew(node.joinedAt, wall);
        return isThere && (node.liveness === 'down' || node.liveness === 'suspect') && node.trust?.standing === 'clear';
      });
      return mistaken === undefined
        ? undefined
        : `${machine.name} sees ${mistaken.name} as ${mistaken.liveness}, which has been there all the time`;
    },
  };
};
