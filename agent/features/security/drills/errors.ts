import { advise, listing } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  drillCannotRun: {
    code: 'RN-DRILL-001',
    title: 'the failure drill cannot run now',
    why: 'A failure drill needs a mesh with a leader, a second node to observe, and a way to undo its fault. The drill of Sentinel also needs a node that Sentinel may restrict. Only one runs at a time.',
    effect: 'No fault was injected.',
    changedNothing: true,
    ...advise`Check ${listing('status')}, then try again.`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
  drillReportMissing: {
    code: 'RN-DRILL-002',
    title: 'the failure drill sent no report',
    why: 'The observing node failed, or the mesh has not regained its quorum.',
    effect: 'The fault has ended by itself.',
    ...advise`Run ${listing('status')} and ${listing('timeline')}.`,
    retry: 'later',
    exit: EXIT.failed,
  },
});
