/** Notices a voter that is often off, such as a robot without a class. An agent remembers absences only while it runs. */
import type { Problem } from '#agent/platform/health/health.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { DAY, type Millis, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const ABSENCES_MIN = 3;
const PERIOD_MS = 7 * DAY;
/** The shortest absence that counts. It is longer than a restart of the agent. */
const ABSENCE_MS_MIN = 30 * SECOND;

interface Absence {
  readonly since: Millis;
  readonly incarnation: NodeView['incarnation'];
  /** Whether this node still reached another node well into the absence, which shows that it was not cut off itself. */
  isWitnessed: boolean;
}

export class OftenOffVoters {
  readonly #open = new Map<string, Absence>();
  /** By voter, when its last absences ended. */
  readonly #endedAt = new Map<string, readonly Millis[]>();

  observe(nodes: readonly NodeView[], now: Millis): void {
    const reachesOthers = nodes.some(({ self, liveness }) => !self && liveness === 'up');
    for (const { aid, liveness, incarnation } of nodes.filter(({ self, voter }) => voter && !self)) {
      const absence = this.#open.get(aid) ?? { since: now, incarnation, isWitnessed: false };
      const isLong = now - absence.since >= ABSENCE_MS_MIN;
      if (liveness !== 'up') {
        if (!isLong) absence.isWitnessed = reachesOthers;
        this.#open.set(aid, absence);
        continue;
      }
      this.#open.delete(aid);
      const hasRestarted = incarnation !== absence.incarnation;
      if (isLong && (absence.isWitnessed || hasRestarted))
        this.#endedAt.set(aid, [...(this.#endedAt.get(aid) ?? []), now].slice(-ABSENCES_MIN));
    }
  }

  /**
   * Returns a notice for each voter that was often offline in the last week. Setting the node's class to any value ends
   * the notice.
   */
  problems(nodes: readonly NodeView[], now: Millis): readonly Problem[] {
    const isOftenOff = ({ aid, voter, capabilities }: NodeView): boolean => {
      const recent = this.#endedAt.get(aid)?.filter((at) => now - at < PERIOD_MS) ?? [];
      return (
        voter && capabilities?.class === undefined && capabilities?.sleeps !== true && recent.length >= ABSENCES_MIN
      );
    };
    return nodes.filter(isOftenOff).map(({ name }): Problem => {
      const setClass = (kind: 'dismisses' | 'repairs', value: string): ReturnType<typeof remedy> =>
        remedy(
          kind,
          `config set class ${value} --node ${name}`,
          ['config.change', { edits: [{ node: name, key: 'class', value }] }],
          { role: 'admin-key' },
        );
      return {
        code: 'VOTER_OFTEN_OFF',
        severity: 'notice',
        scope: 'mesh',
        subject: name,
        text: `${name} is a voter, but has been offline at least ${String(ABSENCES_MIN)} times in the last week`,
        ...advise`If it is a robot or kiosk, run ${setClass('repairs', 'edge')}, which moves its vote. If it should stay on, run ${setClass('dismisses', 'server')}.`,
      };
    });
  }
}
