/** Reports a node that keeps its state and volumes only in memory. */
import { advise, inTerminal } from '#core/errors/advice.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { lostByOverlay } from '#agent/lib/facts/overlay.ts';
import type { Problem } from '#agent/platform/health/health.ts';

export function overlayProblems(facts: FactsRoot): readonly Problem[] {
  if (lostByOverlay(facts) !== 'state') return [];
  return [
    {
      code: 'STATE_IN_MEMORY',
      severity: 'critical',
      text: 'the root file system is an overlay in memory, so the next reboot loses all new state and data',
      ...advise`Back up the data. ${inTerminal('Then turn off Overlay File System in `sudo raspi-config`, under Performance Options, and reboot.')}`,
    },
  ];
}
