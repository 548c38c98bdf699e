import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { listenSchema, withoutPrivateKey } from '#agent/platform/http/settings.ts';

export const serveEndpoint = defineChange({
  name: 'metrics.serve',
  summary: 'Open or close the Prometheus endpoint of this node.',
  method: 'metrics.serve',
  input: z.strictObject({ listen: listenSchema.nullable().describe('null closes the endpoint') }),
  isDirect: true,
  withoutSecrets: (given) => ({ ...given, listen: given.listen && withoutPrivateKey(given.listen) }),
  async plan({ listen }, { api }) {
    const step =
      listen === null
        ? 'close the endpoint'
        : `serve ${listen.tls === 'off' ? 'HTTP' : 'HTTPS'} on ${listen.host}:${String(listen.port)}`;
    return { steps: [step], resolved: await api.call('metrics.endpoint', {}) };
  },
  async run(_, { api, input }) {
    const endpoint = await api.call('metrics.serve', input);
    return { message: '', result: endpoint };
  },
});

export const changes = [serveEndpoint];
