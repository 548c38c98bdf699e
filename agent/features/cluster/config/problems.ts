/** The problems that `robonet status` reports about the configuration. */
import { fact } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { isDeepStrictEqual } from 'node:util';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { HOUR } from '#core/time/time.ts';
import { findReflashed } from './boards.ts';
import { changesIn } from './history.ts';
import type { Resolution } from './layers.ts';
import { CONFIG_LIMITS } from './public/limits.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import type { History } from './public/records.ts';
import { conflictText, summarize, viewChange } from './views.ts';

export function configProblems(
  platform: Platform,
  history: History,
  resolutions: readonly Resolution[],
): readonly Problem[] {
  const { members } = platform;
  const conflicts = resolutions.flatMap((resolution): Problem[] => {
    const text = conflictText(resolution, members.list());
    const setTo = (value: unknown): string => {
      const word = quoteWord(typeof value === 'string' ? value : JSON.stringify(value ?? null));
      return `\`robonet config set ${resolution.key} ${word} --node ${members.self().name}\``;
    };
    const next = inTerminal(
      `To keep the present value, run ${setTo(resolution.layers.at(-1)?.value)}. To use the other, run ${setTo(resolution.blocked?.value)}.`,
    );
    return text === null ? [] : [{ code: 'CONFIG_CONFLICT', severity: 'warning', text, ...next }];
  });
  return [
    ...conflicts,
    ...[...rolloutProblems(platform, history), ...restoreOffers(platform, history)].map((problem): Problem => ({
      ...problem,
      scope: 'mesh',
    })),
  ];
}

function rolloutProblems({ members, clock }: Platform, history: History): readonly Problem[] {
  const isCurrent = ({ version, edits }: History['changes'][number]): boolean =>
    !history.changes.some(
      (later) => later.version > version && later.edits.some(({ key }) => edits.some((edit) => edit.key === key)),
    );
  return history.changes
    .filter((change) => change.rollout !== undefined && isCurrent(change))
    .flatMap((change): Problem[] => {
      const { version, state, waitingFor, reverts } = viewChange(history, change, members.list());
      const what = `configuration version ${version} (${summarize(change, members.list())})`;
      if (state === 'running')
        return [
          {
            code: 'CONFIG_ROLLOUT',
            severity: 'notice',
            text: `${what} is waiting for ${waitingFor.join(', ')}`,
            ...advise`To cancel it: ${remedy('repairs', `config rollback ${version - 1}`, ['config.change', { rollBackTo: version - 1 }], { role: 'admin-key' })}.`,
          },
        ];
      const isOutdated =
        clock.now().wall - change.at > HOUR || changesIn(history, 'applied').some((later) => later.version > version);
      if (state === 'cancelled' || (state === 'reverted' && isOutdated)) return [];
      const ofMembers = reverts.filter(({ node }) => members.list().some(({ name }) => name === node));
      return ofMembers.map(({ node, why }) => ({
        code: 'CONFIG_REVERTED',
        severity: 'notice',
        text: `${node} reverted ${what}: ${why}`,
        next: 'Remove the cause, then make the change again.',
      }));
    });
}

function restoreOffers(platform: Platform, history: History): readonly Problem[] {
  return findReflashed(platform).flatMap(({ member, former }): Problem[] => {
    const isRestored = changesIn(history, 'applied').some(({ restores }) => restores === former.aid);
    const isSame = member.name === former.name && isDeepStrictEqual(member.capabilities?.labels ?? {}, former.labels);
    const isOutdated = platform.clock.now().wall - (member.joinedAt ?? 0) > CONFIG_LIMITS.offerMsMax;
    const isWaiting = platform.members.get(member.aid) === undefined;
    const isOpen = isWaiting || platform.members.get(former.aid) !== undefined;
    if (!isOpen && (isRestored || isSame || isOutdated)) return [];
    const words = `node restore ${isWaiting ? member.fingerprint : member.name}`;
    const text = `${member.name} (${member.fingerprint}) seems to be ${former.name} with a new system`;
    return [
      {
        code: 'BOARD_REFLASHED',
        subject: member.aid,
        dependsOn: [fact('online', former.aid)],
        severity: 'notice',
        text,
        ...advise`If you re-flashed it, give it its place back with ${remedy('repairs', words, ['config.change', { restore: member.aid }], { role: 'admin-key' })}.`,
      },
    ];
  });
}
