import * as z from 'zod';
import type { AlertView } from '#agent/features/monitoring/alerts/contract.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { attempt } from './common/attempt.ts';
import { errors } from './common/errors.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import { language, meshSettings, userName, userSettings } from './common/settings.ts';
import { transcript } from './common/transcript.ts';

const speech = z.object({
  text: z.string().min(1).max(VOICE_LIMITS.spokenCharactersMax),
  language,
  rate: userSettings.shape.rate,
});

export const auditRecord = attempt.extend({
  at: z.number(),
  node: z.string(),
  operator: z.string().nullable().describe('who connected from another machine'),
});

export const privacy = z.object({
  recognizers: z
    .array(z.string())
    .describe('the nodes that may receive audio from this one, in the order that they are tried'),
  server: z.string().nullable().describe("this node's Wyoming speech-to-text server"),
  records: z.array(auditRecord).describe('newest first'),
});

export const contract = {
  api: {
    'voice.recognize': {
      summary:
        'Recognise an utterance on a node that may receive audio. The body is a grammar as one line of JSON, then 16 kHz 16-bit mono PCM.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      upload: true,
      input: z.strictObject({ language }),
      output: transcript.extend({ node: z.string() }),
    },
    'voice.synthesize': {
      summary: 'Speak a text, as 16 kHz 16-bit mono PCM.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: speech,
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'voice.offer': {
      summary: "Offer this node's speech engines to the other members, and return its skills.",
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'offer speech engines',
      input: nothing,
      output: z.array(z.string()),
    },
    'voice.settings': {
      summary: "A user's settings.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ user: userName }),
      output: userSettings,
    },
    'voice.configure': {
      summary: "Change some of a user's settings.",
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'change the voice settings of {user}',
      input: z.strictObject({ user: userName, changes: userSettings.partial(), dryRun: z.boolean().default(false) }),
      output: userSettings,
    },
    'voice.record': {
      summary: 'Add an attempted change to the voice audit.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'add to the voice audit',
      isFrequent: true,
      input: attempt,
      output: z.null(),
    },
    'voice.audit': {
      summary: 'Where audio goes, and the changes attempted by voice or switch.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: privacy,
    },
    'voice.claim-alert': {
      summary: 'The next alert that this node should speak, if any.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: null,
      input: nothing,
      output: z.custom<{ readonly claim: string; readonly alert: AlertView } | null>(),
    },
    'voice.finish-alert': {
      summary: 'Report that a claimed alert was spoken.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'mark alerts as spoken',
      isFrequent: true,
      input: z.strictObject({ claim: z.string().min(1).max(300) }),
      output: z.null(),
    },
  },
  streams: {
    'voice.recognition': {
      summary: 'Recognise an utterance here; the upload is the body of `voice.recognize`. Null is a heartbeat.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ language }),
      upload: 'bytes',
      output: transcript.nullable(),
    },
    'voice.synthesis': {
      summary: 'Synthesise speech here. Null is a heartbeat.',
      access: 'read',
      touches: 'unprotected',
      input: speech,
      output: z.custom<Uint8Array>((value) => value instanceof Uint8Array).nullable(),
    },
  },
  settings: meshSettings,
  errors,
  events: {
    VOICE_SERVER_FAILED:
      'the last request to a Wyoming server failed; the built-in engine is used where it is installed',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    voice: typeof contract;
  }
}
