import { methodChange, type Outcome } from '#agent/platform/changes/change.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration } from '#core/terminal/duration.ts';

type Rules = OutputOf<Api['alerts.rules']>;
type AppliedRules = OutputOf<Api['alerts.apply']>;
type Silence = OutputOf<Api['alerts.silence']>;

const subjectOf = ({ rule, node }: Silence): string => `${rule ?? 'all rules'} on ${node ?? 'all nodes'}`;

export const scopeOf = (each: Silence): string => `${subjectOf(each)} until ${formatTimestamp(each.until)}`;

export const acknowledge = methodChange({
  method: 'alerts.acknowledge',
  summary: 'Acknowledge an alert.',
  steps: ({ id, rule }) => [`acknowledge the alert ${id} (${rule}), which stops its repeats`],
  outcome: ({ id, summary }) => ({ message: `Acknowledged ${id}: ${summary}` }),
});

export const silence = methodChange({
  method: 'alerts.silence',
  summary: 'Silence alerts.',
  steps: (planned, { forMs }) => [`silence ${subjectOf(planned)} for ${formatDuration(forMs)}`],
  outcome: (created) => ({ message: `Silenced ${scopeOf(created)}.` }),
});

export const unsilence = methodChange({
  method: 'alerts.unsilence',
  summary: 'End a silence.',
  steps: (ended) => [`end the silence of ${subjectOf(ended)}`],
  outcome: (ended) => ({ message: `Ended the silence of ${scopeOf(ended)}.` }),
});

function withoutRequest({ request: _request, ...rules }: AppliedRules): Rules {
  return rules;
}

const recipientsOf = ({ receivers }: Rules): string => receivers.join(', ') || 'no receiver';

const takenOver = (rules: AppliedRules): Outcome<Rules> => ({
  message: 'The rules and receivers are in effect, with you as their author.',
  result: withoutRequest(rules),
});

export const applyRules = methodChange({
  method: 'alerts.apply',
  summary: 'Replace the custom alert rules and the receivers.',
  steps: (rules) => [`replace the alert rules, and send alerts to ${recipientsOf(rules)}`],
  outcome: (rules): Outcome<Rules> => ({
    message: 'Applied.',
    hints: rules.receivers.length > 0 ? ['Try the receivers with `robonet alerts test`.'] : [],
    result: withoutRequest(rules),
  }),
});

export const restoreRules = methodChange({
  method: 'alerts.restore',
  summary: 'Restore the previous alert rules and receivers.',
  steps: (rules) => [`restore the previous alert rules, and send alerts to ${recipientsOf(rules)}`],
  outcome: takenOver,
});

export const adoptRules = methodChange({
  method: 'alerts.adopt',
  summary: 'Become the author of the alert rules and receivers.',
  steps: (rules) => [`adopt the alert rules, and send alerts to ${recipientsOf(rules)} with your rights`],
  outcome: takenOver,
});

export const changes = [acknowledge, silence, unsilence, applyRules, restoreRules, adoptRules];
