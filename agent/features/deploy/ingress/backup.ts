import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { publishSpec } from './public/publish-spec.ts';
import { domainSettings, localSettings } from './https-records.ts';

const savedName = z.object({ port: z.int(), on: z.array(z.string()), allow: publishSpec.shape.allow });
const savedHttps = z.object({ local: localSettings.optional(), domain: domainSettings.optional() });

/**
 * The names from `name add` in a backup. A service's name is backed up with its definition, and the keys of
 * certificates with the secrets.
 */
const names: StateKind<z.infer<typeof savedName>> = {
  kind: 'name',
  schema: savedName,
  list: ({ store, members }) =>
    store
      .at('trusted/names/', savedName)
      .local.list('')
      .entries.map(({ key, value }) => ({
        name: key,
        value: { ...value, on: value.on.flatMap((aid) => members.get(aid)?.name ?? []) },
      })),
  plan: ({ name, value }, { api, nodeFor }) => {
    const on = [...new Set(value.on.map(nodeFor))];
    return {
      notes: [`for port ${value.port} of ${on.join(', ')}`],
      apply: () => api.call('ingress.add', { ...value, name, on }),
    };
  },
};

const https: StateKind<z.infer<typeof savedHttps>> = {
  kind: 'HTTPS setting',
  schema: savedHttps,
  list: ({ store }) =>
    store
      .at('approved/https/', z.unknown())
      .local.list('')
      .entries.map(({ key, value }) => ({
        name: key,
        value: savedHttps.parse({ [key]: value }),
        needs: [key === 'local' ? 'secret https.local' : 'secret https.dns'],
      })),
  plan: ({ value }, { api, approve }) => ({
    grants: [
      value.domain === undefined
        ? 'the local authority'
        : `the DNS records of ${value.domain.domain} through ${value.domain.endpoint ?? value.domain.provider}`,
    ],
    writes: Object.entries(value).map(([kind, setting]) => ({ key: `ingress/approved/https/${kind}`, value: setting })),
    apply: () => api.call('ingress.set-https', value).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [names, https];
