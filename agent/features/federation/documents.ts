/** What the federation commands print with `--json`. */
import * as z from 'zod';
import { aid, count, documentOf, fingerprint, flag, level, millis, text, wall } from '#agent/platform/documents/shared.ts';

const siteCapability = z
  .strictObject({ cores: count, memoryBytes: count, storageBytes: count, gpus: count, skills: z.array(text) })
  .nullable()
  .describe('what all its machines have together; null where it does not say');

const askedSite = z.strictObject({
  id: text,
  to: z.strictObject({ aid, name: text }),
  job: text,
  by: text.describe('the node that asked; never told outside'),
  at: wall,
  state: z.enum(['waiting', 'done', 'refused']),
  why: text.nullable(),
  answeredAt: wall.nullable(),
  result: text.nullable().describe('of a command its output'),
  command: z
    .strictObject({ exitCode: count, stderr: text, moreBytes: count.describe('that it wrote and that did not cross') })
    .nullable()
    .describe('of a command that has ended'),
});

export const documents = {
  federation: documentOf('federation', {
    self: z
      .strictObject({ aid, fingerprint, seats: z.int().describe('how many voters have a key that speaks for it') })
      .nullable()
      .describe('this mesh, as others see it; null before it has an identity outside'),
    gateway: text.nullable().describe('the node that is at the border now; never told outside'),
    sites: z.array(
      z.strictObject({
        aid,
        fingerprint,
        name: text.describe('what it is called here'),
        doors: z.array(text).describe('where it can be reached'),
        exports: z.array(text).describe('what it may use here'),
        waiting: count.describe('requests and answers on their way to it'),
        live: z
          .strictObject({
            up: flag,
            why: text.nullable().describe('why there is no line'),
            sinceMs: millis.describe('up or down for so long'),
            rttMs: millis.nullable(),
            score: z.number().describe('trust, 0 … 1'),
            level,
            capability: siteCapability,
            behind: z.array(z.strictObject({ aid, name: text, hops: count, capability: siteCapability })).describe('meshes that can be reached through it'),
          })
          .nullable()
          .describe('null while the gateway cannot be asked'),
      }),
    ),
    applicants: z.array(z.strictObject({ aid, fingerprint, name: text, address: text, at: wall })).describe('meshes that have asked and were not added'),
    asked: z.array(askedSite).describe('requests of this mesh to others, the newest first'),
  }).describe('`federation`'),
  'federation-card': documentOf('federation-card', { card: text, fingerprint }).describe('`federation card`'),
  'federation-set': documentOf('federation-set', {
    name: text,
    fingerprint,
    exports: z.array(text).nullable().describe('what it may use here; null: it was removed'),
  }).describe('`federation add`, `allow`, `remove`'),
  'federation-result': documentOf('federation-result', { request: askedSite }).describe('`federation run`, `federation result`'),
} as const;
