/** The settings of one user, and those of the mesh. */
import * as z from 'zod';
import { parseHostPort } from '#core/terminal/address.ts';
import { VOICE_LIMITS } from './limits.ts';
import { RANGES } from './ranges.ts';

export const language = z.enum(['en', 'es']);
export type Language = z.output<typeof language>;

const within = ([min, max]: readonly [number, number]): z.ZodInt => z.int().min(min).max(max);

export const userName = z
  .string()
  .regex(/^[\p{L}\p{N}_][\p{L}\p{N}_.@ -]{0,63}$/u, { error: 'expected a name of at most 64 letters and digits' });

export const userSettings = z.object({
  language: language.describe('of recognition, answers and confirmations'),
  pauseMs: within(RANGES.pauseMs).describe('the silence that ends an utterance'),
  strictness: z
    .enum(['lenient', 'normal', 'strict'])
    .describe('how clear speech must be to be accepted without a question'),
  rate: within(RANGES.rate).describe('of answers, in percent of the normal speed'),
  timeLimitMs: within(RANGES.timeLimitMs).describe('to begin an answer to a question'),
  scanMs: within(RANGES.scanMs).describe('for which `voice switch` offers each item'),
  phrases: z
    .array(z.object({ phrase: z.string().min(1).max(100), meaning: z.string().min(1).max(300) }))
    .max(VOICE_LIMITS.phrasesMax)
    .readonly(),
});
export type UserSettings = z.output<typeof userSettings>;

export const DEFAULT_SETTINGS: Omit<UserSettings, 'language'> = {
  pauseMs: 2_000,
  strictness: 'normal',
  rate: 100,
  timeLimitMs: 30_000,
  scanMs: 2_000,
  phrases: [],
};

const server = z.string().refine((text) => parseHostPort(text).kind === 'value', { error: 'expected HOST:PORT' });

export const meshSettings = z.object({
  language: language
    .default('en')
    .describe('the language of users who have chosen none, and of phrases that their language lacks'),
  sttServer: server.optional().describe('a Wyoming speech-to-text server such as Whisper, as HOST:PORT'),
  ttsServer: server.optional().describe('a Wyoming text-to-speech server such as Piper, as HOST:PORT'),
  alertNodes: z
    .array(z.string())
    .default([])
    .describe('the nodes that each speak every alert; by default any one listening node does'),
  quietHours: z
    .string()
    .regex(/^([01]?\d|2[0-3]):[0-5]\d ?- ?([01]?\d|2[0-3]):[0-5]\d$/, { error: 'expected a range such as 22:00-07:00' })
    .optional()
    .describe('local times between which only critical alerts are spoken, such as 22:00-07:00'),
});
