/** Says why an app would wait for its node instead of failing over, and what would change that. */
import { describeGap } from '#agent/platform/workloads/sync-gate/calls.ts';
import type { WaitCause } from '../public/schemas.ts';

export const NO_COMPLETE_STANDBY = 'no other node is known to have everything that it has saved';
const ALWAYS = 'set `failover: always` to let it fail over without its last changes';

export function describeWaitCause(service: string, cause: WaitCause): string {
  switch (cause.kind) {
    case 'catching-up':
      return 'no other node has everything that it has saved yet';
    case 'busy':
      return `it ${cause.isUsual ? 'usually saves' : 'has just saved'} more often than its copies can follow. If uptime matters more, ${ALWAYS}`;
    case 'busy-card':
      return `it ${cause.isUsual ? 'usually writes' : 'has just written'} more often than copies on SD cards can follow. Give its node and one other an SSD, or ${ALWAYS}`;
    case 'gap':
      if (cause.gap.isBesideFile === true) return `${describeGap(cause.gap)}. Mount the folder instead of the file`;
      return cause.gap.cause === 'started-ungated'
        ? `${describeGap(cause.gap)}, so no other node has everything that it saves. Run \`robonet app restart ${service}\` once`
        : `${describeGap(cause.gap)}. If uptime matters more, ${ALWAYS}`;
  }
}
