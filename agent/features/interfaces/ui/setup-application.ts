/** The set-up page. It has plain forms, because a page without HTTPS cannot make a key. */
import { type Context, Hono } from 'hono';
import { getCookie, setCookie } from 'hono/cookie';
import { html, raw } from 'hono/html';
import type { Platform } from '#agent/platform/feature.ts';
import { newToken } from '#agent/platform/http/guards.ts';
import type { HttpEnv } from '#agent/platform/http/server.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { pageFiles } from './page-files.ts';
import { hostNameOf } from './records.ts';
import type { Claims, Visitor } from './setup-claim.ts';
import { beginInstall, installProgress, withInstallOffer } from './setup-install.ts';
import type { FoundMesh, Neighbours } from './setup-neighbours.ts';

type Html = ReturnType<typeof html>;

/**
 * The headers of every response. They close each connection, because the mesh's proxy later takes over the page's port.
 */
const HEADERS = { 'cache-control': 'no-store', 'x-frame-options': 'DENY', connection: 'close' };
const COOKIE = 'robonet-setup';
const COOKIE_SECONDS = 7 * 24 * 3_600;
const STYLE =
  '.sign-in { padding-top: 6vh } .sign-in svg { width: 44px } code, a { white-space: nowrap } details form { margin-top: 14px }';
/**
 * The page's script. It disables a pressed button, because a second tap would lose the first response, and follows the
 * `#next` link once that address responds.
 */
const SCRIPT = `onsubmit = ({ submitter }) => window.setTimeout(() => Object.assign(submitter, { disabled: true, textContent: 'Please wait…' }));
const link = document.querySelector('#next')?.href;
const follow = () => fetch(link, { mode: 'no-cors' }).then(() => location.replace(link), () => window.setTimeout(follow, 2000));
if (link) window.setTimeout(follow, 3000);`;

const FINISH = html`<input type="hidden" name="finish" value="yes" />
  <p>The mesh was started, but no device has signed in yet. This device becomes its admin.</p>
  <button class="primary">Finish the set-up</button>`;

export async function setupApplication(
  { node, use }: Platform,
  claims: Claims,
  neighbours: Neighbours,
): Promise<Hono<HttpEnv>> {
  const files = await pageFiles();
  const stick = await (await use('onboarding')).stick();
  const send = (c: Context, status: 200 | 403, title: string, body: Html): Response | Promise<Response> => {
    const { name, fingerprint } = node.ownStatus().self;
    // oxfmt-ignore
    const page = html`<!doctype html><html lang="en"><meta charset="utf-8"><title>${title}</title>
      <meta name="viewport" content="width=device-width, initial-scale=1"><meta name="color-scheme" content="light dark">
      <style>${raw(files['/page.css']?.body)}${STYLE}</style>
      <main class="sign-in"><div class="card">${raw(files['/icon.svg']?.body)}<h1>${title}</h1>
      <p>This is ${name}, with the fingerprint <code>${fingerprint}</code></p>${body}</div></main>
      <script>${raw(SCRIPT)}</script></html>`;
    return c.html(page, status, HEADERS);
  };
  const start = async (c: Context<HttpEnv>, error?: Error): Promise<Response> => {
    const { self, state, stateReason } = node.ownStatus();
    if (state === 'lobby' && error === undefined)
      return send(
        c,
        200,
        'Confirm it in your mesh',
        html`<p>
          On the page of your mesh, open Nodes, compare the fingerprint, and press Confirm. If this card replaces one,
          press “Restore its place” instead.
        </p>`,
      );
    const obstacle = claims.obstacle(visitorOf(c));
    const problem =
      obstacle ?? error ?? (state === 'refused' ? new Error(stateReason ?? 'It was refused.') : undefined);
    const mesh = claims.unfinished;
    if (mesh !== undefined) {
      const finish = formOf(self.fingerprint, claims.needsCode, FINISH);
      const body = html`${problem && notice(problem)}${obstacle ? '' : finish}`;
      return send(c, problem ? 403 : 200, `Finish setting up ${mesh}`, body);
    }
    const form = (fields: Html): Html => formOf(self.fingerprint, claims.needsCode, fields);
    const forms = obstacle
      ? ''
      : withInstallOffer(stick, choices(await neighbours.meshes(), self.fingerprint, claims.needsCode), form);
    return send(c, (obstacle ?? error) ? 403 : 200, 'Set up this machine', html`${problem && notice(problem)}${forms}`);
  };
  return new Hono<HttpEnv>()
    .use('/', async (c: Context<HttpEnv>, next) => {
      const progress = installProgress(stick);
      return progress === undefined ? next() : send(c, 200, progress.title, progress.body);
    })
    .get('/', (c) => start(c))
    .post('/', async (c) => {
      const form = new URLSearchParams(await c.req.text());
      const field = (name: string): string => form.get(name)?.trim() ?? '';
      const claimant = { ...visitorOf(c), code: field('code'), fingerprint: field('fingerprint') };
      if (form.has('install')) {
        await claims.claim(claimant, () => beginInstall(stick, field));
        return c.body(null, 303, { ...HEADERS, location: '/' });
      }
      if (form.has('join')) return claims.join(claimant, field('join')).then(() => start(c));
      const link = await (form.has('finish')
        ? claims.finish(claimant)
        : claims.found(claimant, field('name'), field('seen').split(','), c.req.raw.signal));
      const wait = html`<p>If this page has not moved on after a minute, <a id="next" href="${link}">continue</a>.</p>`;
      return send(c, 200, 'Starting your mesh…', wait);
    })
    .notFound((c) => c.text('not found', 404, HEADERS))
    .onError((error, c) => start(c, error));
}

/**
 * Identifies the browser by its address and a cookie, and sets that cookie. The cookie comes with the form, so a
 * browser has it even if it never sees the response to its claim.
 */
function visitorOf(c: Context<HttpEnv>): Visitor {
  const cookie = getCookie(c, COOKIE) || newToken();
  setCookie(c, COOKIE, cookie, { httpOnly: true, sameSite: 'Lax', maxAge: COOKIE_SECONDS });
  return { address: c.env.incoming.socket.remoteAddress ?? '', host: new URL(c.req.url).hostname, cookie };
}

function notice(error: Error): Html {
  const next = isFault(error) && error.code === ERROR_CODE.cardSetupRefused ? error.next : '';
  return html`<div class="notice critical" role="alert">
    <p><strong>${error.message}</strong> ${next}</p>
  </div>`;
}

function formOf(fingerprint: string, needsCode: boolean, fields: Html | readonly Html[]): Html {
  const code = html`<label>Set-up code <input name="code" autocomplete="off" autocapitalize="off" required /></label>`;
  return html`<form method="post">
    <input type="hidden" name="fingerprint" value="${fingerprint}" />${needsCode && code}${fields}
  </form>`;
}

function choices(meshes: readonly FoundMesh[], fingerprint: string, needsCode: boolean): Html {
  const form = (fields: Html | readonly Html[]): Html => formOf(fingerprint, needsCode, fields);
  const found = form(
    html`<input type="hidden" name="seen" value="${meshes.map(({ tag }) => tag).join()}" />
      <label>Name of the mesh <input name="name" value="${meshes.length === 0 ? 'home' : ''}" required /></label>
      <p>The name is also its address, as in home.local. This device becomes its admin.</p>
      <button class="primary">Start a new mesh</button>`,
  );
  if (meshes.length === 0)
    return html`<p>No mesh was found on this network. <a href="/">Look again</a></p>
      ${found}`;
  const buttons = meshes.map(
    ({ tag, title }) => html`<button class="primary" name="join" value="${tag}">Join the mesh ${title}</button>`,
  );
  const links = meshes.flatMap(({ name }) =>
    name === undefined ? [] : [html`<a href="http://${hostNameOf(name)}.local/">Open the page of ${name}</a>`],
  );
  return html`${form(buttons)}${links}
    <details>
      <summary>Start a separate mesh instead</summary>
      ${found}
    </details>`;
}
