/** The buttons of an operation, in its list and under its problem. */
import type { Action } from '#agent/platform/contract/panel.ts';

interface Named {
  readonly id: string;
  readonly node?: string | undefined;
}

export const resumeAction = (input: Named): Action => ({
  label: 'Continue',
  method: 'operations.resume',
  input,
  confirm: 'Continue this operation where it stopped?',
  done: 'It goes on. You can close this page.',
});

export const cancelAction = (input: Named): Action => ({
  label: 'End it',
  method: 'operations.cancel',
  input,
  confirm: 'End this operation? What it has done so far stays.',
  done: 'It has ended.',
  danger: true,
});
