/** The page's button for `doctor`. */
import { counted } from '#agent/platform/contract/answers.ts';
import type { Action } from '#agent/platform/contract/panel.ts';

export function checkAction(node: string, label = `Check ${node}`): Action {
  return {
    label,
    method: 'support.check',
    input: { node },
    describe(findings) {
      const faults = findings.filter(({ level }) => level !== 'notice');
      if (faults.length === 0) return { message: `The checks of ${node} found no fault.` };
      const code = faults.map(({ subject, text, next }) => `${subject}: ${text}. ${next ?? ''}`).join('\n\n');
      return { message: `The checks of ${node} found ${counted(faults.length, 'fault')}.`, tone: 'warning', code };
    },
  };
}
