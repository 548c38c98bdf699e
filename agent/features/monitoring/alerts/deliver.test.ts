import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { startWebhook } from '#test/kit/webhook.ts';
import { Coordinator } from './coordinator.ts';
import { newAlert, queued, receiverKey } from './engine.ts';
import { fromStored, toStored } from './migrations.ts';
import { readRulesFile } from './rules-file.ts';
import { send, sendHere } from './sender.ts';
import { problemsOf } from './views.ts';

// Authors and the approval of secrets have their own tests.
vi.mock('./authorship.ts', () => ({ actingFor: (platform) => platform }));

let hook;
beforeAll(async () => {
  hook = await startWebhook();
});
afterAll(() => hook.close());

const SUMMARY = '@everyone <!channel> *disk* & é';
const alert = {
  id: 'abc',
  sequence: 2,
  rule: 'heat',
  state: 'firing',
  severity: 'critical',
  summary: SUMMARY,
  nodes: ['attic'],
};
const platform = {
  use: async () => ({ read: async () => '12:TOKEN\n' }),
  node: { ownStatus: () => ({ mesh: { name: 'home' } }) },
  redactor: { mask: (message) => message.replaceAll('12:TOKEN', '***') },
  signal: new AbortController().signal,
};
const read = (entry) => readRulesFile(`receivers: [${entry}]`, []);
const receiverOf = (entry) => read(entry).settings.receivers[0];

async function sent(entry, summary = SUMMARY) {
  expect(await sendHere(platform, receiverOf(entry), { ...alert, summary })).toBeNull();
  const { url, headers, body } = hook.requests.at(-1);
  return { path: url.pathname + url.search, headers, body: JSON.parse(body) };
}

async function listening(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.server ?? server).address().port;
}

test('Discord gets plain text that mentions nobody, within 2,000 characters', async () => {
  expect(await sent(`{discord: "${hook.url}/api/webhooks/1", secret: s}`)).toMatchObject({
    path: '/api/webhooks/1/12:TOKEN?wait=true',
    body: { content: 'home: heat firing\n@everyone \\<!channel\\> \\*disk\\* & é', allowed_mentions: { parse: [] } },
  });
  const { content } = (await sent(`{discord: "${hook.url}/api/webhooks/1/x"}`, '🔥'.repeat(3000))).body;
  expect([content.length <= 2000, content.isWellFormed()]).toEqual([true, true]);
});

test('Slack gets its three control characters escaped', async () => {
  expect((await sent(`{slack: "${hook.url}/services/T/B/x"}`)).body).toEqual({
    text: 'home: heat firing\n@everyone &lt;!channel&gt; *disk* &amp; é',
    mrkdwn: false,
  });
});

test('Gotify gets a title and a priority, with the token in a header or in the address', async () => {
  expect(await sent(`{gotify: "${hook.url}/gotify/", secret: s}`)).toMatchObject({
    path: '/gotify/message',
    headers: { 'x-gotify-key': '12:TOKEN' },
    body: { title: 'home: heat firing', message: SUMMARY, priority: 8 },
  });
  expect((await sent(`{gotify: "${hook.url}/message?token=A"}`)).path).toBe('/message?token=A');
});

test('Gotify gets the end of a critical alert at a low priority', async () => {
  expect(
    await sendHere(platform, receiverOf(`{gotify: "${hook.url}", secret: s}`), { ...alert, state: 'resolved' }),
  ).toBeNull();
  expect(JSON.parse(hook.requests.at(-1).body)).toEqual({
    title: 'home: heat resolved',
    message: SUMMARY,
    priority: 3,
  });
});

test('Telegram gets text without markup, within 4,096 characters', async () => {
  const entry = `{telegram: -1001234567890, secret: s, server: "${hook.url}"}`;
  expect(await sent(entry)).toMatchObject({
    path: '/bot12:TOKEN/sendMessage',
    body: { chat_id: '-1001234567890', text: `home: heat firing\n${SUMMARY}` },
  });
  expect((await sent(entry, 'x'.repeat(5000))).body.text).toHaveLength(4096);
});

test("a refusal carries the receiver's reason and pause, and not the token", async () => {
  const body = JSON.stringify({
    ok: false,
    description: 'Too Many Requests for 12:TOKEN',
    parameters: { retry_after: 7 },
  });
  const port = await listening(createServer((_, response) => response.writeHead(429).end(body)));
  expect(
    await sendHere(platform, receiverOf(`{telegram: 1, secret: s, server: "http://127.0.0.1:${port}"}`), alert),
  ).toEqual({
    reason: 'HTTP 429 Too Many Requests: Too Many Requests for ***',
    isRefusal: true,
    retryAfterMs: 7000,
  });
});

test.each(['smtp', 'smtps'])(
  'an e-mail over %s is sent after a login, unless the certificate is not trusted',
  async (protocol) => {
    const mails = [];
    const server = new SMTPServer({
      secure: protocol === 'smtps',
      allowInsecureAuth: true,
      disableReverseLookup: true,
      onAuth: ({ username, password }, _, done) =>
        done(password === '12:TOKEN' ? null : new Error('wrong'), { user: username }),
      onData: (stream, { user, envelope }, done) => {
        void text(stream).then((raw) => {
          mails.push({ user, to: envelope.rcptTo.map(({ address }) => address), raw });
          done();
        });
      },
    }).on('error', () => undefined);
    const receiver = receiverOf(
      `{email: "a@x.test, b@x.test", server: "${protocol}://me@x.test@127.0.0.1:${await listening(server)}", secret: s}`,
    );
    const failure = await sendHere(platform, receiver, alert);
    if (protocol === 'smtps')
      return expect([failure.reason, mails]).toEqual([expect.stringContaining('certificate'), []]);
    expect([failure, mails]).toMatchObject([
      null,
      [{ user: 'me@x.test', to: ['a@x.test', 'b@x.test'], raw: expect.stringContaining('Subject: home: heat firing') }],
    ]);
  },
);

test('an e-mail goes again only to the recipient who was rejected', async () => {
  const got = [];
  const full = new Set(['b@x.test']);
  const server = new SMTPServer({
    authOptional: true,
    disableReverseLookup: true,
    onRcptTo: ({ address }, _, done) => done(full.has(address) ? new Error('mailbox full') : null),
    onData: (stream, { envelope }, done) =>
      void text(stream).then(() => (got.push(...envelope.rcptTo.map(({ address }) => address)), done())),
  });
  const receiver = receiverOf(`{email: "A@X.test, b@x.test", server: "127.0.0.1:${await listening(server)}"}`);
  const { reason, accepted } = await sendHere(platform, receiver, alert);
  expect([reason, accepted]).toEqual(['the server rejected b@x.test', ['A@X.test']]);
  expect(await sendHere(platform, receiver, alert, accepted)).toMatchObject({ isRefusal: true });
  full.clear();
  expect(await sendHere(platform, receiver, alert, accepted)).toBeNull();
  expect(got.map((address) => address.toLowerCase())).toEqual(['a@x.test', 'b@x.test']);
});

test('a rejected recipient does not hold back the next state of an alert from the others', async () => {
  const got = [];
  const server = new SMTPServer({
    authOptional: true,
    disableReverseLookup: true,
    onRcptTo: ({ address }, _, done) => done(address === 'typo@x.test' ? new Error('no such user') : null),
    onData: (stream, _, done) => void text(stream).then((raw) => (got.push(/Message-ID: <(.*)@/.exec(raw)[1]), done())),
  });
  const { settings } = read(`{email: "me@x.test, typo@x.test", server: "127.0.0.1:${await listening(server)}"}`);
  const alerts = new Map();
  const nothing = async () => undefined;
  const set = (each) => alerts.set(each.id, each);
  const store = {
    settings,
    silences: [],
    unsaved: [],
    list: () => [...alerts.values()],
    get: (id) => alerts.get(id),
    set,
    sync: nothing,
    save: nothing,
    prune: nothing,
  };
  const problems = { refresh: nothing, problems: [], checks: new Map() };
  const coordinator = new Coordinator(
    {
      ...platform,
      log: vi.fn(),
      clock: { now: () => ({ wall: 0, mono: 0 }) },
      members: { list: () => [], online: () => [] },
      health: { loop: () => ({ run: (round) => round(), succeeded: vi.fn() }) },
    },
    store,
    { refresh: vi.fn(), coordinator: { self: true }, hasLeader: true, problems, observe: () => [] },
  );
  set(newAlert({ ...alert, state: 'notification', startedAt: 0 }));
  for (const count of [1, 2]) {
    set(queued(alerts.get('abc'), settings.receivers, 0));
    await vi.waitFor(async () => (await coordinator.run(), expect(got).toHaveLength(count)), 20_000);
  }
  expect(got).toEqual(['abc-1', 'abc-2']);
});

test("a login page is no delivery, unless the receiver is the owner's webhook", async () => {
  const url = `http://127.0.0.1:${await listening(createServer((_, response) => response.end('<!doctype html>Log in')))}`;
  expect(await sendHere(platform, receiverOf(`{gotify: "${url}", secret: s}`), alert)).toMatchObject({
    reason: expect.stringContaining('web page'),
  });
  expect(await sendHere(platform, receiverOf(`{webhook: "${url}"}`), alert)).toBeNull();
});

test('two receivers on one host fail as two problems', () => {
  const { settings } = read('{slack: "http://nas/1"}, {slack: "http://nas/2"}');
  const pending = Object.fromEntries(
    settings.receivers.map((receiver, index) => [receiverKey(receiver), `HTTP 40${index}`]),
  );
  expect(
    problemsOf([{ ...alert, state: 'resolved', pending }], settings, (each) => each).map((problem) => problem.text),
  ).toEqual([
    'an alert was not delivered to slack nas #1: HTTP 400',
    'an alert was not delivered to slack nas #2: HTTP 401',
  ]);
});

test('another member sends what this node cannot, but not what the receiver refused', async () => {
  const asked = [];
  const members = { online: () => [{ aid: 'b', voter: true, access: { rights: { work: true } }, capabilities: null }] };
  const withPeer = { ...platform, members, rpc: { call: async (aid) => (asked.push(aid), null) } };
  const watch = { checks: new Map([['b', { report: {} }]]) };
  const hangsUp = await listening(createServer((request) => request.socket.destroy()));
  const refuses = await listening(createServer((_, response) => response.writeHead(400).end('no_text')));
  expect(await send(withPeer, watch, receiverOf(`{slack: "http://127.0.0.1:${hangsUp}/x"}`), alert, 0)).toBeNull();
  expect(await send(withPeer, watch, receiverOf(`{slack: "http://127.0.0.1:${refuses}/x"}`), alert, 0)).toMatchObject({
    reason: 'HTTP 400 Bad Request: no_text',
  });
  expect(asked).toEqual(['b']);
});

test.each([
  ['{telegram: 5}', "bot's token"],
  ['{telegram: me, secret: s}', 'chat id'],
  ['{gotify: "http://nas"}', 'application token'],
  ['{email: me@x.test}', 'needs a server'],
  ['{email: me, server: nas}', 'not an e-mail address'],
  ['{email: me@x.test, server: "smtp://me:pw@nas"}', 'store the password as a secret'],
  ['{email: me@x.test, server: nas, secret: s}', 'needs both'],
])('%s is refused', (entry, message) => {
  expect(read(entry).problems).toMatchObject([{ text: expect.stringContaining(message) }]);
});

test('receivers keep their stored form, with email in a separate list', () => {
  const { settings } = read('{ntfy: "http://nas/t"}, {email: me@x.test, server: "nas:465"}');
  expect(toStored(settings).receivers.map(({ kind }) => kind)).toEqual(['ntfy']);
  expect(fromStored(toStored(settings))).toEqual(settings);
  expect(settings.receivers[1]).toMatchObject({ url: 'smtps://nas:465', from: 'me@x.test' });
});
