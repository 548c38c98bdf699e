/** The HTTP routes of the page. Its files hold no data and need no login. */
import type { IncomingHttpHeaders } from 'node:http';
import { gzipSync } from 'node:zlib';
import { getRequestListener } from '@hono/node-server';
import { type Context, Hono, type MiddlewareHandler } from 'hono';
import { HTTPException } from 'hono/http-exception';
import { secureHeaders } from 'hono/secure-headers';
import type { ContentfulStatusCode as Status } from 'hono/utils/http-status';
import * as z from 'zod';
import type { Feature } from '#agent/platform/feature.ts';
import type { HttpEnv, RawHandler } from '#agent/platform/http/server.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { perform } from './actions.ts';
import { pairingId, type PairingOffer, pairingOffer } from './contract.ts';
import { Jobs } from './jobs.ts';
import { UI_LIMITS } from './limits.ts';
import { pageFiles } from './page-files.ts';
import { Pages } from './pages.ts';
import { type Challenge, type Hello, VERBATIM_PANELS } from './panels/protocol.ts';
import { planSentence, runSentence } from './sentences.ts';
import type { Session } from './session.ts';
import { Downloads } from './downloads.ts';
import { destinationOf, upload, uploadEnd, uploadStep, uploadToVolume, volumeUploadStep } from './transfers.ts';
import { formatDate, knownTimeZone } from './panels/dates.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inLocalTime } from './panels/local-times.ts';
import { operateFor } from './operate.ts';
import { freeName } from './pairing.ts';
import { devicePairing } from './pairing-kind.ts';

export interface Logins {
  sessionOf(headers: IncomingHttpHeaders): Session | undefined;
  /** Sign-in for paired browsers. Set only when a node serves the page, not for `robonet ui`. */
  readonly devices?: {
    challenge(): Challenge;
    /** Whether the request comes from a paired browser. Unlike `sessionOf`, this does not count as a sign-in. */
    isPaired(headers: IncomingHttpHeaders): boolean;
    awaitsAdmin(): boolean;
    otherNodes(): Hello['otherNodes'];
    /** Returns the public keys of the printed sign-in codes. */
    recoveryKeys(): readonly string[];
    offer(id: string, offer: PairingOffer): Promise<void>;
    signOut(headers: IncomingHttpHeaders): Promise<void>;
  };
}

/** What the server keeps for one session. */
interface Visitor {
  readonly session: Session;
  readonly pages: Pages;
  readonly jobs: Jobs;
}

const text = z.string().max(1_024);
const route = z.object({
  panel: text,
  item: text.optional(),
  query: text.optional(),
  section: text.optional(),
  timeZone: text.optional(),
  isByAddress: z.boolean().optional(),
  sinceMs: z
    .number()
    .min(MINUTE)
    .max(30 * DAY)
    .optional(),
});
const click = z.object({
  route,
  id: text,
  values: z.record(z.string(), z.string()).default({}),
  plan: z.string().optional(),
});

const LARGE_BODIES = ['preview', 'action', 'upload-complete'];

const NONE = ["'none'"];
const SELF = ["'self'"];
const headersFor = ({ devices }: Logins): MiddlewareHandler =>
  secureHeaders({
    contentSecurityPolicy: {
      defaultSrc: NONE,
      scriptSrc: SELF,
      styleSrc: SELF,
      imgSrc: [...SELF, 'data:'],
      // An open page may fail over to any node, including a node that joined after the page was loaded.
      connectSrc: devices === undefined ? SELF : [...SELF, 'https:'],
      baseUri: NONE,
      formAction: NONE,
      frameAncestors: NONE,
      requireTrustedTypesFor: ["'script'"],
    },
    // HSTS would apply to every other service on this host name.
    strictTransportSecurity: false,
    xFrameOptions: 'DENY',
  });

/** Creates the HTTP handler of the web page. The caller must check the Host and Origin headers. */
export async function createApplication(features: readonly Feature[], logins: Logins): Promise<RawHandler> {
  const app = new Hono<HttpEnv>().use(headersFor(logins));
  for (const [path, { type, body }] of Object.entries(await pageFiles()))
    app.get(path, (c) => send(c, 200, type, body));
  addLoginRoutes(app, logins);
  addSessionRoutes(app, features, logins);
  app.onError((error, c) => {
    if (error instanceof HTTPException)
      return sendJson(c, error.status, { error: { message: error.message, next: '' } });
    return sendJson(c, isFault(error) ? 422 : 500, { error: errorReport(error) });
  });
  // Replacing the global Request and Response would affect every other user of fetch in the process.
  return getRequestListener(app.fetch, { overrideGlobalObjects: false });
}

function addLoginRoutes(app: Hono<HttpEnv>, logins: Logins): void {
  const { devices } = logins;
  app.get('/api/hello', (c) =>
    sendJson(c, 200, {
      challenge: devices?.challenge() ?? null,
      awaitsAdmin: devices?.awaitsAdmin(),
      otherNodes: devices?.otherNodes(),
    } satisfies Hello),
  );
  if (devices === undefined) return;
  app.post('/api/pair', async (c) => {
    const { id, ...offer } = await readJson(c, pairingOffer.extend({ id: pairingId }));
    await devices.offer(id, offer);
    return sendJson(c, 200, {});
  });
  app.post('/api/paired', (c) => {
    if (!devices.isPaired(c.env.incoming.headers)) throw notSignedIn();
    return sendJson(c, 200, {});
  });
  app.post('/api/recovery-keys', (c) => sendJson(c, 200, devices.recoveryKeys()));
  app.post('/api/sign-out', async (c) => {
    if (logins.sessionOf(c.env.incoming.headers) === undefined) throw notSignedIn();
    await devices.signOut(c.env.incoming.headers);
    return sendJson(c, 200, {});
  });
}

function addSessionRoutes(app: Hono<HttpEnv>, features: readonly Feature[], logins: Logins): void {
  const visitors = new WeakMap<Session, Promise<Visitor>>();
  const downloads = new Downloads();
  const visitorOf = (c: Context<HttpEnv>): Promise<Visitor> => {
    const session = logins.sessionOf(c.env.incoming.headers);
    if (session === undefined) throw notSignedIn();
    const visitor =
      visitors.get(session) ?? Pages.load(session, features).then((pages) => ({ session, pages, jobs: new Jobs() }));
    visitors.set(session, visitor);
    return visitor;
  };
  const post = <Input>(
    name: string,
    schema: z.ZodType<Input>,
    handle: (input: Input, visitor: Visitor, signal: AbortSignal) => Promise<unknown>,
  ): void => {
    const bytesMax = LARGE_BODIES.includes(name) ? UI_LIMITS.formBytesMax : UI_LIMITS.bodyBytesMax;
    app.post(`/api/${name}`, async (c) => {
      const visitor = await visitorOf(c);
      const input = await readJson(c, schema, bytesMax);
      const { panel, timeZone } = route.safeParse(input).data ?? click.safeParse(input).data?.route ?? {};
      const local = (at: number): string => formatDate(at, systemClock.wall(), knownTimeZone(timeZone), 'medium');
      const formatTime = timeZone === undefined ? undefined : local;
      try {
        const response = await handle(input, visitor, c.req.raw.signal);
        const isVerbatim = VERBATIM_PANELS.includes(panel ?? '');
        return sendJson(c, 200, isVerbatim ? response : inLocalTime(response, formatTime));
      } catch (error) {
        if (!isFault(error)) throw error;
        return sendJson(c, 422, inLocalTime(visitor.pages.failureOf(error), formatTime));
      }
    });
  };
  post('page', route, (input, { pages }, signal) => pages.render(input, signal));
  post('icon', z.object({ app: text, isInstalled: z.boolean().optional() }), (input, { session }) =>
    session.client.call('catalog.icon', input),
  );
  post('form', click, async (input, { pages }, signal) => (await pages.findAction(input, signal)).form?.() ?? []);
  post('preview', click, async (input, { pages }, signal) => {
    const { preview } = await pages.findAction(input, signal);
    return preview?.(input.values) ?? { steps: [] };
  });
  post('action', click, (input, { session, pages, jobs }, signal) =>
    jobs.start(async (browser) => {
      const performed = pages.findAction(input, signal).then((action) => {
        pages.withdrawFailure();
        return perform(session, action, input, browser);
      });
      const { download, ...outcome } = await session.protect(performed);
      return { ...outcome, url: download && downloads.offer(session, download) };
    }),
  );
  post('job', z.object({ job: text, signature: text.optional() }), ({ job, signature }, { jobs }) =>
    jobs.resume(job, signature),
  );
  post('downloaded', z.object({ ticket: text }), ({ ticket }, { jobs }) =>
    jobs.start(() => downloads.awaitEnd(ticket).then(() => ({ message: '' }))),
  );
  post('plan', z.object({ sentence: text }), ({ sentence }, { session }) =>
    session.protect(planSentence(session, sentence, features)),
  );
  post('run', z.object({ sentence: text, plan: text }), ({ sentence, plan }, { session, jobs }) =>
    jobs.start((browser) => session.protect(runSentence(session, sentence, plan, browser, features))),
  );
  if (logins.devices !== undefined)
    post('recover', pairingOffer.pick({ key: true }), ({ key }, { session, jobs }) =>
      jobs.start(async (browser) => {
        const name = await freeName(session.client, 'recovered-phone');
        await operateFor(session, browser)(devicePairing, { name, key, role: 'admin' });
        return { message: `${name} is paired.` };
      }),
    );
  post('upload-complete', uploadEnd, (input, { session }) =>
    session.client.call('objects.upload-complete', { ...input, ...destinationOf(input.name) }, { timeoutMs: 0 }),
  );
  app.post('/api/upload', async (c) => {
    const { session } = await visitorOf(c);
    return sendJson(c, 200, await session.protect(upload(session, validate(uploadStep, c.req.query()), bodyOf(c))));
  });
  app.post('/api/volume-upload', async (c) => {
    const { session } = await visitorOf(c);
    const step = validate(volumeUploadStep, c.req.query());
    return sendJson(c, 200, await session.protect(uploadToVolume(session, step, bodyOf(c))));
  });
  app.get('/download/:ticket', (c) => downloads.serve(c.req.param('ticket'), c.req.raw.signal));
}

function notSignedIn(): HTTPException {
  return new HTTPException(401, { message: 'this browser is not signed in' });
}

/**
 * Returns the request's body. The connection stays open if a handler stops reading early, so that the handler can still
 * respond.
 */
function bodyOf(c: Context<HttpEnv>): AsyncIterable<Uint8Array> {
  return c.env.incoming.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
}

async function readJson<Input>(
  c: Context<HttpEnv>,
  schema: z.ZodType<Input>,
  bytesMax: number = UI_LIMITS.bodyBytesMax,
): Promise<Input> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of bodyOf(c)) {
    length += chunk.length;
    if (length > bytesMax)
      throw new HTTPException(413, { message: `the request is larger than ${formatBytes(bytesMax)}` });
    chunks.push(chunk);
  }
  try {
    return validate(schema, JSON.parse(Buffer.concat(chunks).toString()));
  } catch (error) {
    throw error instanceof SyntaxError ? new Fault(ERROR_CODE.invalidRequest, 'the request is not JSON') : error;
  }
}

/**
 * Sends a JSON response. Unicode direction overrides are replaced, because they could make a request read as something
 * else.
 */
function sendJson(c: Context, status: Status, value: unknown): Response {
  return send(
    c,
    status,
    'application/json',
    JSON.stringify(value, rounded).replace(/[\u202a-\u202e\u2066-\u2069]/g, '\ufffd'),
  );
}

/**
 * A `JSON.stringify` replacer that rounds numbers of magnitude 1 or more to two decimals. Unrounded measurements would
 * double the size of a large table.
 */
function rounded(_key: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) && Math.abs(value) >= 1
    ? Math.round(value * 100) / 100
    : value;
}

function send(c: Context, status: Status, type: string, body: string): Response {
  const headers = { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' };
  if (!/\bgzip\b/.test(c.req.header('accept-encoding') ?? '')) return c.body(body, status, headers);
  return c.body(gzipSync(body), status, { ...headers, 'content-encoding': 'gzip' });
}
