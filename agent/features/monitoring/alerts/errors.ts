import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  alertRulesRefused: {
    code: 'RN-ALERT-001',
    title: 'the alert rules were refused',
    why: 'The file cannot be read, or a rule or receiver in it is invalid.',
    effect: 'The previous rules stay in effect.',
    ...advise`Correct the rules or the receiver. ${inTerminal('`robonet alerts apply --help` shows its format.')}`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  alertRuleNotFound: {
    code: 'RN-ALERT-002',
    title: 'the alert, rule or silence does not exist',
    why: 'The name or id is mistyped, or it has ended.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...inTerminal('Run `robonet alerts` or `robonet alerts rules`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  alertsUnavailable: {
    code: 'RN-ALERT-003',
    title: 'alerts cannot take the request now',
    why: 'This node is in no mesh, the mesh is electing a leader, or a limit is reached.',
    effect: 'Nothing was changed or sent.',
    changedNothing: true,
    ...advise`Check ${listing('status')}, then try again.`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
});
