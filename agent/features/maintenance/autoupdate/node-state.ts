/** The saved state of this node's latest update of packages, and how it is reported. */
import * as z from 'zod';
import type { Problem } from '#agent/platform/feature.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { advise } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { hasJustStopped } from '#agent/platform/peers/absence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { baseline } from './baseline.ts';
import { type NodeProgress, nodeProgress } from './contract.ts';
import { systemStateOf } from './public/system-state.ts';
import type { NodePolicy } from './records.ts';

export const savedState = nodeProgress.extend({
  /**
   * The preparatory step in progress, at the start of the phase `draining`. Other nodes see only
   * the phase.
   */
  preparation: z.enum(['downloading', 'copying']).optional(),
  run: z.string(),
  /** The latest scheduled time for which an update has begun. Each scheduled time permits one update. */
  slot: z.number(),
  mayReboot: z.boolean(),
  /** The arguments of `update-packages`. Absent in a scheduled update. */
  packages: z.array(z.string()).optional(),
  /** The services that must be healthy afterwards, on any node. */
  healthy: z.array(z.string()),
  /** What worked on this node before the update, and must work afterwards. */
  before: baseline.optional(),
  isDrained: z.boolean(),
  /** An update has broken Podman, so the node stays drained, also after the update has ended. */
  isCordoned: z.boolean().optional(),
  /** The ID of the boot in which the packages were downloaded. */
  boot: z.string().optional(),
  /** How often a boot has interrupted the installation or the checks. */
  interruptions: z.int().default(0),
  hasUpdates: z.boolean().default(true),
  /** A digest that identifies the set of packages that this update installs. */
  digest: z.string().optional(),
  /** The packages that last failed here after their installation, and why. A schedule does not install them again. */
  rejected: z.object({ digest: z.string(), text: z.string() }).optional(),
  /** Why the installation or the reboot failed. The update ends with this failure once the system has been checked. */
  failure: z.string().optional(),
});
export type State = z.infer<typeof savedState>;

export const hasEnded = ({ phase }: NodeProgress): boolean => phase === 'done' || phase === 'failed';

export function problemOfCheck(failure: string, canUndo: boolean): Problem {
  return {
    code: 'UPDATE_CHECK_FAILING',
    severity: 'warning',
    text: `after an update of packages, ${failure}`,
    next: `Wait five minutes. If it lasts, the update ${canUndo ? 'is undone' : 'fails'}, and no further node gets it.`,
  };
}

/** An update reboots its node to finish, or to undo itself. `status` then advises no power cut. */
export function restartProblems(members: readonly NodeView[], now: number): readonly Problem[] {
  return members
    .filter((node) => hasJustStopped(node, now) && systemStateOf(node).update?.state === 'running')
    .map(({ aid, name }) => ({
      code: 'UPDATE_RESTARTING',
      severity: 'notice',
      scope: 'mesh',
      subject: name,
      text: `${name} is restarting during an update of its packages`,
      next: 'Leave it switched on.',
      dependsOn: [fact('online', aid)],
    }));
}

export function problemOf(state: State, policy: NodePolicy | undefined, node: string): Problem | undefined {
  if (state.phase !== 'failed') return undefined;
  const { packages, text, slot, preparation } = state;
  if (packages === undefined) {
    if (policy === undefined || policy.setAt > slot) return undefined;
    const again = remedy('repairs', 'auto-update nodes --now', ['autoupdate.schedule-nodes', {}], {
      role: 'admin-key',
    });
    return {
      code: 'AUTOUPDATE_FAILED',
      severity: 'warning',
      text: `the unattended update of packages failed: ${text}`,
      ...advise`Remove the cause or wait for corrected packages, then run ${again}.`,
    };
  }
  const input = { action: 'update-packages', on: [node] };
  const again = remedy('repairs', `update-packages --on ${node}`, ['act', input], { role: 'admin-key' });
  return {
    code: 'PACKAGE_UPDATE_FAILED',
    // A failed download is only a notice, because a mesh without internet could never clear a warning about it.
    severity: preparation === 'downloading' ? 'notice' : 'warning',
    text: `the update of packages failed: ${text}`,
    ...advise`Remove the cause or wait for corrected packages, then run ${again}.`,
  };
}
