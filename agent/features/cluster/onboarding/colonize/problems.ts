/** What `status` says about the machines that the colonize role has tried. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type Newcomer, questionsAbout } from './newcomers.ts';
import type { Machine } from './watch-log.ts';

export const REPLACE_LINE = remedy('repairs', 'colonize on --new-key', null, {
  page: { title: 'New machines', panel: 'new-machines' },
});

export function exposedLineProblem(exposure: string): Problem {
  return {
    code: 'KEY_LINE_EXPOSED',
    severity: 'warning',
    scope: 'mesh',
    text: `${exposure}, so new cards wait until you confirm them`,
    ...advise`Run ${REPLACE_LINE}, and put the new line on the cards that have not joined yet.`,
  };
}

export function machineProblems(platform: Platform, machines: readonly Machine[]): readonly Problem[] {
  return [...machines.flatMap(failureOf), ...questionsAbout(platform, machines.flatMap(listedOf))];
}

function failureOf({ name, address, state, text, errorCode, isProven, leftovers = [] }: Machine): readonly Problem[] {
  const common = { code: 'COLONIZE_FAILED', scope: 'mesh', subject: address } as const;
  if (leftovers.length > 0) {
    const next = advise`To replace the key line, run ${REPLACE_LINE}.`;
    return [{ ...common, severity: 'warning', text: `the new node ${name} ${leftovers.join(', and ')}`, ...next }];
  }
  if (state !== 'failed') return [];
  const next =
    errorCode === ERROR_CODE.sudoPasswordRefused
      ? advise`Give roboNet the password that you set in Imager. ${inTerminal('To do that, run `robonet colonize on -- --ask-sudo-password`.')}`
      : advise`Fix the cause on that machine. It is tried again by itself. ${inTerminal('`robonet colonize` shows the attempts.')}`;
  // Any machine on the LAN can fail on purpose, so only the owner's own raises a warning.
  const severity = isProven === true ? 'warning' : 'notice';
  return [{ ...common, severity, text: `the new machine ${name} has not joined: ${text}`, ...next }];
}

function listedOf({ id, name, address, state, text, hostKey }: Machine): readonly Newcomer[] {
  if (state !== 'listed' || hostKey === undefined) return [];
  const confirmation = remedy('repairs', `colonize confirm ${hostKey}`, ['onboarding.confirm', { hostKey }]);
  return [{ id, text: `the new machine ${name} at ${address} has not proved that it is yours: ${text}`, confirmation }];
}
