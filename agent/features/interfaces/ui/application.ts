/** The HTTP routes of the page. Its files hold no data and need no token; everything under /api does. */
import { gzipSync } from 'node:zlib';
import { type Context, Hono } from 'hono';
import { secureHeaders } from 'hono/secure-headers';
import * as z from 'zod';
import type { Feature } from '#agent/platform/feature.ts';
import { hasToken } from '#agent/platform/http/guards.ts';
import type { HttpApplication, HttpEnv } from '#agent/platform/http/server.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { perform } from './actions.ts';
import { UI_LIMITS } from './limits.ts';
import { pageFiles } from './page-files.ts';
import { Pages } from './pages.ts';
import { planSentence, runSentence } from './sentences.ts';
import type { Session } from './session.ts';

const text = z.string().max(1_000);
const route = z.object({
  panel: text,
  item: text.optional(),
  query: text.optional(),
  sinceMs: z
    .number()
    .min(MINUTE)
    .max(30 * DAY)
    .optional(),
});
const click = z.object({ route, id: text, values: z.record(z.string(), z.string()).default({}) });

const NONE = ["'none'"];
const SELF = ["'self'"];
const HEADERS = secureHeaders({
  contentSecurityPolicy: {
    defaultSrc: NONE,
    scriptSrc: SELF,
    styleSrc: SELF,
    imgSrc: SELF,
    connectSrc: SELF,
    baseUri: NONE,
    formAction: NONE,
    frameAncestors: NONE,
    requireTrustedTypesFor: ["'script'"],
  },
  // It would apply to every other service on this host name.
  strictTransportSecurity: false,
  xFrameOptions: 'DENY',
});

export async function createApplication(
  session: Session,
  features: readonly Feature[],
  token: string,
): Promise<HttpApplication> {
  const [files, pages] = await Promise.all([pageFiles(), Pages.load(session, features)]);
  const app = new Hono<HttpEnv>().use(HEADERS);
  for (const [path, { type, body }] of Object.entries(files)) app.get(path, (c) => send(c, 200, type, body));

  const post = <Input>(
    path: string,
    schema: z.ZodType<Input>,
    handle: (input: Input, signal: AbortSignal) => Promise<unknown>,
  ): void => {
    app.post(path, async (c) => {
      const input = await c.req.json<unknown>().catch(() => {
        throw new Fault('RN-AGENT-008', 'the request is not JSON');
      });
      return sendJson(c, 200, await handle(validate(schema, input), c.req.raw.signal));
    });
  };
  post('/api/page', route, (input, signal) => pages.render(input, signal));
  post('/api/action', click, (input, signal) =>
    session.protect(
      pages.findAction(input.route, input.id, signal).then((action) => perform(session, action, input.values)),
    ),
  );
  post('/api/plan', z.object({ sentence: text }), ({ sentence }) => session.protect(planSentence(session, sentence)));
  post('/api/run', z.object({ sentence: text, plan: text }), ({ sentence, plan }) =>
    session.protect(runSentence(session, sentence, plan)),
  );
  app.onError((error, c) => sendJson(c, isFault(error) ? 422 : 500, { error: errorReport(error) }));

  return {
    handler: app,
    bodyBytesMax: UI_LIMITS.bodyBytesMax,
    authenticate: ({ url = '', headers }) => Object.hasOwn(files, url.replace(/\?.*/, '')) || hasToken(headers, token),
    formatError: ({ message }) => ({
      type: 'application/json',
      body: JSON.stringify({ error: { message, next: '' } }),
    }),
  };
}

/** Direction overrides are replaced, because they could make a request read as something else. */
function sendJson(c: Context, status: 200 | 422 | 500, value: unknown): Response {
  return send(
    c,
    status,
    'application/json',
    JSON.stringify(value, rounded).replace(/[\u202a-\u202e\u2066-\u2069]/g, '\ufffd'),
  );
}

/** Unrounded measurements would double the size of a large table. */
function rounded(_key: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) && Math.abs(value) >= 1
    ? Math.round(value * 100) / 100
    : value;
}

function send(c: Context, status: 200 | 422 | 500, type: string, body: string): Response {
  const headers = { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' };
  if (!/\bgzip\b/.test(c.req.header('accept-encoding') ?? '')) return c.body(body, status, headers);
  return c.body(gzipSync(body), status, { ...headers, 'content-encoding': 'gzip' });
}
