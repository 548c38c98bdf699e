/** The Prometheus endpoint. One node relays the scrapes of all members through the mesh, so they need no open port of their own. */
import { Registry } from '@prometheus-io/client';
import { type Context, Hono } from 'hono';
import type { Platform } from '#agent/platform/feature.ts';
import type { EndpointApplication } from '#agent/platform/http/endpoint.ts';
import type { HttpEnv } from '#agent/platform/http/server.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';

export function application({ api, members }: Platform): EndpointApplication {
  const scrape = async (context: Context, node: string): Promise<Response> => {
    try {
      const { name, self, liveness } = members.find(node);
      if (!self && liveness !== 'up' && liveness !== 'suspect') return context.text(`${name} is ${liveness}\n`, 503);
      const { text } = await api.call('metrics.prometheus', { node }, { signal: context.req.raw.signal });
      return context.body(text, 200, { 'Content-Type': Registry.PROMETHEUS_CONTENT_TYPE });
    } catch (error) {
      if (!isFault(error)) throw error;
      return context.text(`${error.message}\n`, isFault(error, ERROR_CODE.unknownNode) ? 404 : 503);
    }
  };
  const handler = new Hono<HttpEnv>()
    .get('/metrics', (context) => scrape(context, members.self().aid))
    .get('/nodes/:node/metrics', (context) => scrape(context, context.req.param('node')))
    .get('/sd', (context) =>
      context.json(
        members.list().map(({ aid, name }) => ({
          targets: [context.req.header('host')],
          labels: { __metrics_path__: `/nodes/${aid}/metrics`, instance: aid, __meta_robonet_name: name },
        })),
      ),
    );
  return { handler };
}
