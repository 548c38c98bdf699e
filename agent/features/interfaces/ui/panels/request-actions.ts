/** The buttons that approve or deny a high-risk request. */
import { grantsOf, purposeOf } from '#agent/lib/requests/sentences.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { requesterText } from '#mesh/approvals/requester.ts';

/** Returns the button for a remedy. Its dialog describes the request from the log, because any node can report a remedy. */
export function answerAction(api: ApiCaller, request: string, approves: boolean): Action {
  return {
    label: approves ? 'Approve' : 'Deny',
    method: 'answer',
    input: { request, approves },
    ...(!approves && { fields: [{ name: 'reason', label: 'Reason', optional: true }], danger: true }),
    async preview() {
      const view = await api.call('request', { request });
      const step = `${approves ? 'Approve' : 'Deny'} the request from ${requesterText(view)}: ${purposeOf(view)}`;
      return { steps: [step, ...(approves ? grantsOf(view) : [])] };
    },
  };
}
