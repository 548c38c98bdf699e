import { denialsFor } from '#agent/lib/requests/denials.ts';
import { requestFor } from '#agent/lib/requests/for-caller.ts';
import { denialText } from '#agent/lib/requests/sentences.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { printable } from '#core/terminal/table.ts';
import type { ListedProblem } from './public/verdict.ts';

/** Returns a notice for each request of this caller that was denied lately. Nobody else is told, and no alert is sent. */
export function denialNotices(platform: Platform, caller: Principal): readonly ListedProblem[] {
  return denialsFor(platform, caller).map((view) => {
    const text = printable(denialText(requestFor(platform, caller, view)));
    const next = 'Nothing was changed. This notice ends a day after the denial.';
    const plain = { headline: sentenceOf(text), data: 'Nothing was changed.', step: null };
    return { code: 'REQUEST_DENIED', severity: 'notice', text, next, plain, node: null, nodes: [] };
  });
}
