/** Recognises a node that ran release 0.5 or earlier, whose choice of voters an upgrade must not change. */
import { existsSync } from 'node:fs';
import type { FeatureState } from '#agent/platform/state/state.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Capabilities } from '#mesh/node/state/views.ts';

/** The marker file that exists on a node whose first start was after release 0.5. */
const INSTALLED_NAME = 'installed.json';

/**
 * Returns whether this node was installed after release 0.5 or upgraded from an earlier release. Call it before the
 * hardware record is written, because that record is the sign of an earlier release. In doubt the node counts as
 * upgraded, which moves no vote.
 */
export function originOf(
  { state, log }: { readonly state: FeatureState; readonly log: Log },
  hardwareRecordPath: string,
): NonNullable<Capabilities['origin']> {
  const marker = state.file({ name: INSTALLED_NAME, isCache: true });
  try {
    if (marker.isInUse) return 'installed';
    if (existsSync(hardwareRecordPath)) return 'upgraded';
    marker.writeJson(true);
    return 'installed';
  } catch (error) {
    log('warning', `${marker.path} cannot be written: ${messageOf(error)}`);
    return 'upgraded';
  }
}
