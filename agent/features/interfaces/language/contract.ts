/** Sentences for voice, the web console and other clients. */
import * as z from 'zod';
import type { Graph } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import type { AskedChange, PageTarget, Cell } from '#agent/platform/contract/vocabulary.ts';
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

export interface SentenceResult {
  readonly id: string;
  /** The answer, as one plain sentence. */
  readonly answer: string;
  /** Details with formatted values, exceptions first. The keys are the headings. */
  readonly rows: readonly Readonly<Record<string, Cell>>[];
  /**
   * The ID of the high-risk request that the sentence made, or null if it made none. Follow it with the `request`
   * method.
   */
  readonly request: string | null;
}

/** The sentences to offer to a speech recogniser. The parser accepts many more. */
export interface SpeechGrammar {
  /** Lower-case templates with `(either|or)`, `[optional]` and `{list}`. `changes` marks those that need confirmation. */
  readonly templates: readonly { readonly template: string; readonly changes: boolean }[];
  /** The spoken entries of each list, such as `node: ['pi attic']`. The parser accepts them in this form. */
  readonly lists: Readonly<Record<string, readonly string[]>>;
  /** Further words that the parser accepts, for a recogniser that does not need whole templates. */
  readonly words?: readonly string[];
  /** Broader templates, for a language model. Not each of their sentences has a plan, and a list may be missing. */
  readonly phrasings?: readonly string[];
  /** One plain template for each operation of a feature. The order does not depend on the mesh, and a list may be empty. */
  readonly menu?: readonly { readonly topic: string; readonly label: string; readonly template: string }[];
}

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
