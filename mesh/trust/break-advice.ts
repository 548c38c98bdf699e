/** The advice shown to the owner for each class of break, or null if no action is needed. */
import type { BreakClass } from '#mesh/hcth/breaks.ts';

export const BREAK_ADVICE: Readonly<Record<BreakClass, string | null>> = {
  B0: null,
  B1: 'Six unclean restarts a day cost no trust. If there are more, look for a loose plug, a weak power supply or a crashing agent.',
  PV: 'Update the older of the two agents. If both are current, the machine may be running a modified agent.',
  B2: 'If you restored a backup there, no action is needed and trust grows again. Otherwise check its disk or card.',
  B3: 'Its trust is frozen until this is resolved. Check whether its card was cloned or an old backup was restored; `robonet status` shows the conflict.',
  B4: 'Find the second machine and take it off the network: one of the two is a copy. `robonet status` shows the conflict.',
  SELF: 'Its memory or agent is faulty, or it is compromised. Check the machine before you rely on it.',
  B5: 'This identity will never be trusted again here. Run `robonet leave` on the machine and join it with a new identity.',
  SENT: 'A quorum has confirmed that it misbehaved; see `robonet events`.',
};
