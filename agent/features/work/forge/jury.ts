/** Asks several strikers the same question. Dissenting and late strikers lose rank, but only if a majority agrees. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Question, Verdict } from './contract.ts';
import type { Directory } from './directory.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { requestOf } from './question.ts';
import type { Router } from './router.ts';
import { route } from './routing.ts';

type Asked = Question & { readonly size: number; readonly user: string; readonly signal: AbortSignal };

export async function askJury(router: Router, directory: Directory, { size, ...asked }: Asked): Promise<Verdict> {
  const request = requestOf({ temperature: 0, ...asked });
  await directory.refresh(true);
  const jurors = route(directory.list(), router.needsOf(request, asked)).slice(0, size);
  if (jurors.length < size)
    throw new Fault(
      errors.noStrikerAvailable,
      `a jury of ${String(size)} needs as many strikers, but ${String(jurors.length)} are suitable`,
    );
  const beganAt = systemClock.mono();
  const late = new AbortController();
  const texts: string[] = [];
  let timer: NodeJS.Timeout | undefined;
  const ballots = await Promise.all(
    jurors.map(async ({ striker }) => {
      try {
        const { text } = await router.answer(request, {
          ...asked,
          pinned: striker,
          signal: AbortSignal.any([asked.signal, late.signal]),
        });
        texts.push(text);
        if (majorityOf(texts, size) !== null)
          timer ??= systemClock.after(Math.max(LIMITS.juryGraceMs, systemClock.mono() - beganAt), () => late.abort());
        return { striker, text, error: null };
      } catch (error) {
        if (late.signal.aborted) return { striker, text: null, error: 'too late' };
        if (!isFault(error) || asked.signal.aborted || error.code === ERROR_CODE.tokenLimitReached) throw error;
        return { striker, text: null, error: error.message };
      }
    }),
  ).finally(() => clearTimeout(timer));
  const majority = majorityOf(texts, size);
  const agrees = (text: string | null): boolean =>
    text !== null && majority !== null && comparable(text) === comparable(majority);
  if (majority !== null) await Promise.all(ballots.map(({ striker, text }) => directory.judge(striker, agrees(text))));
  return {
    text: majority,
    jurors: ballots.map(({ striker, text, error }) => ({
      node: striker.node,
      striker: striker.name,
      text,
      agrees: agrees(text),
      error,
    })),
  };
}

function majorityOf(texts: readonly string[], size: number): string | null {
  return [...Map.groupBy(texts, comparable).values()].find(({ length }) => length > size / 2)?.[0] ?? null;
}

/** Normalizes an answer so that a comparison ignores letter case, spacing, quotes, emphasis and final punctuation. */
function comparable(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/["'`*]/g, '')
    .replaceAll(/\s+/g, ' ')
    .replace(/[.! ]+$/, '')
    .trim();
}
