/** What the federation commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { siteCapability } from '#agent/features/cluster/status/public/documents.ts';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import {
  aid,
  count,
  documentOf,
  fieldsOf,
  fingerprint,
  flag,
  level,
  millis,
  text,
  wall,
} from '#agent/platform/documents/shared.ts';
import { contract } from './contract.ts';

const askedSite = z.strictObject({
  id: text,
  to: z.strictObject({ aid, name: text }),
  job: text,
  by: text.describe('the requesting node; not disclosed to other meshes'),
  at: wall,
  state: z.enum(['waiting', 'done', 'refused']),
  why: text.nullable(),
  answeredAt: wall.nullable(),
  result: text.nullable().describe('for a command, its output'),
  command: z
    .strictObject({ exitCode: count, stderr: text, moreBytes: count.describe('output bytes that were not returned') })
    .nullable()
    .describe('set once a command has ended'),
});

export const documents = {
  federation: documentOf('federation', {
    self: z
      .strictObject({ aid, fingerprint, seats: z.int().describe('number of voters with a site signing key') })
      .nullable()
      .describe('this mesh as other meshes see it; null until it has a federation identity'),
    gateway: text.nullable().describe('the current gateway node; not disclosed to other meshes'),
    sites: z.array(
      z.strictObject({
        aid,
        fingerprint,
        name: text.describe('its local name'),
        doors: z.array(text).describe('its endpoints'),
        exports: z.array(text).describe('its rights in this mesh'),
        waiting: count.describe('messages queued for it'),
        live: z
          .strictObject({
            up: flag,
            why: text.nullable().describe('why the link is down'),
            sinceMs: millis.describe('time in the current link state'),
            rttMs: millis.nullable(),
            score: z.number().describe('trust, 0 … 1'),
            level,
            capability: siteCapability,
            behind: z
              .array(z.strictObject({ aid, name: text, hops: count, capability: siteCapability }))
              .describe('meshes that can be reached through it'),
          })
          .nullable()
          .describe('null while the gateway is unreachable'),
      }),
    ),
    applicants: z
      .array(
        z.strictObject({
          aid,
          fingerprint,
          name: text,
          address: text.describe(
            'the source of the connection: the other mesh, or the node of this mesh that relayed it',
          ),
          at: wall,
        }),
      )
      .describe('meshes that asked to federate and have not been added'),
    asked: z.array(askedSite).describe("this mesh's requests to others, newest first"),
  }).describe('`federation`'),
  'federation-card': documentOf('federation-card', contract.api['federation-card'].output.shape).describe(
    '`federation card`',
  ),
  'federation-set': documentOf('federation-set', {
    name: text,
    fingerprint,
    exports: z.array(text).nullable().describe('its rights in this mesh; null: it was removed'),
  }).describe('`federation add`, `allow`, `remove`'),
  'federation-result': documentOf('federation-result', { request: askedSite }).describe(
    '`federation run`, `federation result`',
  ),
} as const;

export const outputs = defineOutputs({
  federation: fieldsOf(documents.federation),
  'federation-read': documents.federation.shape.sites.element.pick({
    aid: true,
    fingerprint: true,
    name: true,
    doors: true,
  }),
  'federation-add': requested(z.null()),
  'federation-remove': requested(z.null()),
  'federation-result': askedSite,
});
