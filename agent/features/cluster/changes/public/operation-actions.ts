/** The buttons of an operation, in its list and under its problem. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { changeAction } from './action.ts';
import { cancelOperation, resumeOperation } from './changes.ts';

export function resumeAction(api: ApiCaller, id: string): Action {
  return changeAction(api, resumeOperation, { id }, { label: 'Continue' });
}

export function cancelAction(api: ApiCaller, id: string): Action {
  return changeAction(
    api,
    cancelOperation,
    { id },
    { label: 'End it', danger: true, warnings: ['Its finished steps stay in effect.'] },
  );
}
