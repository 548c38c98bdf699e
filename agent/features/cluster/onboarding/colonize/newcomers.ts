/** Asks the owner about the machines that have appeared without proving whose they are. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { isUnconfirmed, NEWCOMER_QUESTION } from '#agent/platform/peers/newcomers.ts';
import { QUESTIONS_MAX } from '../public/limits.ts';

export interface Newcomer {
  /** Identifies the machine, so that the question about it is asked once. */
  readonly id: string;
  /** What is known about it, as a sentence without a full stop. */
  readonly text: string;
  readonly confirmation: Remedy;
  /** What to do if it is not the owner's, or undefined if it can do no harm. */
  readonly removal?: Remedy;
}

const AS_MEMBER = {
  data: 'It gets your data if you confirm it, or by itself once it has been a member for some hours.',
  step: 'Is it yours? If so, confirm it. If not, remove it.',
};

/** Returns a problem for each newcomer that the owner has not dismissed. */
export function questionsAbout(platform: Platform, newcomers: readonly Newcomer[]): readonly Problem[] {
  const dismissed = acceptedRisks(platform, NEWCOMER_QUESTION);
  const open = newcomers.filter(({ id }) => !dismissed.includes(id)).slice(0, QUESTIONS_MAX);
  return open.map(({ id, text, confirmation, removal }) => {
    const otherwise =
      removal === undefined ? '' : advise` If not, run ${removal}, because a member earns rights within hours.`;
    return {
      code: NEWCOMER_QUESTION,
      severity: 'notice',
      scope: 'mesh',
      subject: id,
      risks: [id],
      text,
      ...(removal && { plain: AS_MEMBER }),
      ...advise`Is it yours? If so, run ${confirmation}.${otherwise} To leave it as it is, run ${acceptance(NEWCOMER_QUESTION)}.`,
    };
  });
}

/** Returns the online members that nobody has vouched for. A node that lacks rights itself returns none. */
export function unconfirmedMembers({ members }: Platform): readonly Newcomer[] {
  if (members.self().access?.rights.work !== true) return [];
  return members
    .online()
    .filter(isUnconfirmed)
    .map(({ name, fingerprint }) => ({
      id: fingerprint,
      text: `the new machine ${name} has joined, and is not confirmed`,
      confirmation: remedy('repairs', `node confirm ${fingerprint}`, ['services.confirm-node', { node: fingerprint }]),
      removal: remedy('discards', `node bar ${fingerprint} --reason unknown`, null),
    }));
}
