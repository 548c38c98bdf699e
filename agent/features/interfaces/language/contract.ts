/** Sentences for voice, the web console and other clients. */
import * as z from 'zod';
import type { Graph } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import type { AskedChange, PageTarget } from '#agent/platform/contract/vocabulary.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { sentenceResult, speechGrammar } from './documents.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';

export interface SentencePlan {
  readonly kind: 'plan';
  /** The plan ID. A sentence has the same ID on every node. */
  readonly id: string;
  readonly steps: Graph;
  /** After a correction, the whole sentence to pass to `language.run`. */
  readonly sentence?: string;
  /** Words of a question that the plan does not account for. Its answer names them. */
  readonly ignored?: readonly string[];
  /** One sentence to read back, such as "Reboot 2 nodes: attic and cellar." */
  readonly summary: string;
  /** The selected nodes, before any condition is checked. */
  readonly targets: readonly string[];
  /** `none`, the risk class of an action, or `change` for a feature's method. */
  readonly risk: string;
  /** The plan changes something or adds a schedule, so `language.run` needs its id in `confirm`. */
  readonly needsConfirmation: boolean;
  /** The input of `changes.plan`, if the sentence is one change. `summary` then includes that plan. */
  readonly change?: AskedChange;
}

export type Interpretation =
  | SentencePlan
  /** The sentence is ambiguous. Offers at most three choices, each a whole sentence that has a plan. */
  | { readonly kind: 'choices'; readonly message: string; readonly choices: readonly string[] }
  /**
   * The sentence is refused. The reason `unsupported` means a change that sentences cannot make; `not-an-order` means a
   * prohibition, or a question about a change.
   */
  | {
      readonly kind: 'refusal';
      readonly reason: 'unknown-word' | 'incomplete' | 'unsupported' | 'not-an-order';
      readonly message: string;
      /** The words of the command that does what the sentence asks for in a terminal. */
      readonly command?: readonly string[];
      /** The input of `changes.plan`, if that command is a change. `message` then includes its plan. */
      readonly change?: AskedChange;
      /** The place on the web page that does what the sentence asks for. */
      readonly page?: PageTarget;
    };

export type SentenceResult = JsonOf<typeof sentenceResult>;

/** The sentences to offer to a speech recogniser. The parser accepts many more. */
export type SpeechGrammar = JsonOf<typeof speechGrammar>;

const sentence = z.string().max(LIMITS.charactersMax);

export const contract = {
  api: {
    'language.plan': {
      summary: 'Parse a sentence into a plan, choices or a refusal. Nothing runs.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        sentence,
        previous: sentence.optional().describe('the sentence that this one may correct'),
      }),
      output: z.custom<Interpretation>(),
    },
    'language.run': {
      summary:
        "Run a sentence with the caller's role. A change needs its plan id in `confirm`, and still needs the voters' approval.",
      role: 'viewer',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'run sentences',
      isFrequent: true,
      input: z.strictObject({ sentence, confirm: z.string().max(64).optional() }),
      output: z.custom<SentenceResult>(),
    },
    'language.grammar': {
      summary: 'Phrase templates and word lists for a speech recogniser.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<SpeechGrammar>(),
    },
  },
  events: {
    SENTENCE_STOPPED: 'a step of a spoken or web sentence failed or was not approved, so its later steps did not run',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    language: typeof contract;
  }
}
