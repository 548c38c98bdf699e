/** Chooses the striker for a request. Pure. */
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable } from '#core/terminal/table.ts';
import type { ModelReport } from './public/model-report.ts';
import type { StrikerList, StrikerView } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { defaultOf, isNamed, isRemote } from './public/models.ts';

/** The speed that is assumed for a model that has not answered yet. */
const TOKENS_PER_SECOND_DEFAULT = 10;

export interface Needs {
  /** The requested model's name; undefined or `auto` selects each striker's default model. */
  readonly model?: string | undefined;
  readonly isEmbedding?: boolean;
  readonly characters: number;
  /**
   * A context size, in tokens, for which a striker has refused the prompt as too long. Only larger contexts are
   * suitable.
   */
  readonly refusedContext?: number;
  readonly aid?: string | undefined;
  readonly isPrivate?: boolean | undefined;
  readonly needsWatts?: boolean;
  /** The key of the striker that has this conversation in its cache. */
  readonly cachedOn?: string | undefined;
}

export interface Candidate {
  readonly striker: StrikerView;
  readonly model: ModelReport;
}

export const keyOf = ({ aid, name }: Pick<StrikerView, 'aid' | 'name'>): string => `${aid}/${name}`;

/** Returns the suitable strikers, best first. If there is none, throws an error that names the first unmet need. */
export function route({ strikers, unreachable }: StrikerList, needs: Needs): readonly [Candidate, ...Candidate[]] {
  const wanted = needs.model === 'auto' ? undefined : needs.model;
  const placed = strikers.filter(({ aid }) => (needs.aid ?? aid) === aid);
  const all = placed.flatMap((striker) =>
    modelsOf(striker, wanted, needs.isEmbedding === true).map((model) => ({ striker, model })),
  );
  let left = all.filter(({ striker }) => striker.state === 'ready');
  if (left.length === 0) throw whyNone({ strikers: placed, unreachable }, all, wanted, needs.isEmbedding === true);
  const keep = (isSuitable: (candidate: Candidate) => boolean, fault: () => Fault): void => {
    if (!left.some(isSuitable)) throw fault();
    left = left.filter(isSuitable);
  };
  const nodes = (): string => [...new Set(left.map(({ striker }) => striker.node))].join(', ');
  keep(
    ({ model }) => needs.isPrivate !== true || !isRemote(model),
    () => remoteFault(left[0]?.model.id ?? ''),
  );
  keep(
    ({ striker }) => needs.isPrivate !== true || striker.receivesPrivate,
    () => new Fault(errors.noPrivateStriker, `the prompt is private, and ${nodes()} may not receive private prompts`),
  );
  keep(
    ({ striker }) => needs.needsWatts !== true || striker.watts !== null,
    () =>
      new Fault(errors.invalidModelRequest, `the power of ${nodes()} is unknown`, {
        next: inTerminal('For an energy limit, add the striker with --watts.'),
      }),
  );
  keep(
    (candidate) => fits(candidate, needs),
    () => {
      const largest = Math.max(...left.map(({ model }) => model.contextTokens));
      return new Fault(
        errors.promptTooLong,
        `a prompt of ${String(needs.characters)} characters does not fit the largest context, ${String(largest)} tokens`,
      );
    },
  );
  keep(
    ({ striker }) => striker.load < striker.slots + LIMITS.queueMax,
    () =>
      new Fault(
        errors.modelQueueFull,
        `all slots on ${nodes()} are in use, and ${String(LIMITS.queueMax)} requests wait for each striker`,
      ),
  );
  const cost = (candidate: Candidate): number =>
    needs.cachedOn === keyOf(candidate.striker) && hasFreeSlot(candidate) ? 0 : costOf(candidate);
  return left.toSorted((a, b) => cost(a) - cost(b)) as [Candidate, ...Candidate[]];
}

export function remoteFault(model: string): Fault {
  return new Fault(
    errors.noPrivateStriker,
    printable(`the prompt is private, and the model ${model} runs outside the local network`),
    {
      next: advise`Choose a model that ${listing('forge list')} does not show as remote.`,
    },
  );
}

/**
 * Returns a candidate's cost, which is proportional to the time until its answer would be complete. A low rank raises
 * the cost steeply; low trust raises it by at most a tenth.
 */
function costOf({ striker, model }: Candidate): number {
  const rounds = Math.floor(striker.load / striker.slots) + 1 + (0.25 * (striker.load % striker.slots)) / striker.slots;
  return (
    (rounds * (1.1 - 0.1 * striker.trust)) /
    (model.tokensPerSecond ?? TOKENS_PER_SECOND_DEFAULT) /
    Math.max(0.01, striker.rank) ** 2
  );
}

const hasFreeSlot = ({ striker }: Candidate): boolean => striker.load < striker.slots;

/**
 * Returns whether the prompt may be sent to a candidate. llama.cpp and Ollama count the tokens themselves. Other
 * servers may truncate silently, so for them the tokens are estimated.
 */
function fits({ striker, model }: Candidate, { characters, refusedContext = 0 }: Needs): boolean {
  return (
    model.contextTokens > refusedContext &&
    (striker.isLlamaCpp || striker.isOllama === true || characters / LIMITS.bytesPerToken <= model.contextTokens)
  );
}

/**
 * Returns the striker's model with the wanted name, or its default model if no name is given. The list has at most one
 * entry.
 */
function modelsOf({ models }: StrikerView, wanted: string | undefined, isEmbedding: boolean): readonly ModelReport[] {
  const model =
    wanted === undefined
      ? defaultOf(models, isEmbedding ? 'embedding' : 'chat')
      : models.find((each) => isNamed(each, wanted));
  return model === undefined ? [] : [model];
}

function whyNone(
  { strikers, unreachable }: StrikerList,
  offering: readonly Candidate[],
  wanted: string | undefined,
  isEmbedding: boolean,
): Fault {
  const relevant = strikers.filter(
    (striker) => striker.models.length === 0 || offering.some((candidate) => candidate.striker === striker),
  );
  const loading = relevant.find(({ state }) => state === 'loading');
  if (loading !== undefined)
    return new Fault(errors.modelLoading, `${loading.name} on ${loading.node} is still loading its model`);
  const known = [...new Set(strikers.flatMap(({ models }) => models.map(({ id }) => id)))];
  const outages = [
    ...relevant.map(({ name, node }) => `${name} on ${node} is down`),
    ...unreachable.map((node) => `${node} is unreachable`),
  ];
  if (wanted !== undefined && known.length > 0 && outages.length === 0) {
    const near = nearest(wanted, known);
    return new Fault(
      errors.unknownModel,
      printable(
        `no striker has the model '${wanted}'; ${near === undefined ? `there are ${known.join(', ')}` : `did you mean ${near}?`}`,
      ),
    );
  }
  if (wanted === undefined && isEmbedding && outages.length === 0)
    return new Fault(
      errors.noStrikerAvailable,
      'no local model is known to embed, and no model has "embed" in its name',
      {
        next: 'Name an embedding model instead of "auto".',
      },
    );
  if (wanted === undefined && outages.length === 0 && strikers.some(({ models }) => models.some(isRemote)))
    return new Fault(errors.noStrikerAvailable, 'no local model can chat', {
      next: advise`Pull one. ${inTerminal('A remote model answers only if you name it with --model.')}`,
    });
  const missing = wanted === undefined ? 'a suitable model (capability ai-inference)' : `the model '${wanted}'`;
  return new Fault(errors.noStrikerAvailable, printable([`no node serves ${missing}`, ...outages].join('; ')));
}

export function rankAfter(rank: number, hasAgreed: boolean): number {
  const next = 0.75 * rank + (hasAgreed ? 0.25 : 0);
  return next > 0.98 ? 1 : next;
}

export function recoveredRank(rank: number, ageMs: number): number {
  return 1 - (1 - rank) * 0.5 ** (Math.max(0, ageMs) / LIMITS.rankRecoveryMs);
}
