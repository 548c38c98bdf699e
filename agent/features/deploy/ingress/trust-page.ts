/**
 * The page from which a phone or computer installs the local certificate authority, and continues to the web page once
 * HTTPS works. It is served over HTTP, so it shows no fingerprint.
 */
import { TRUST_PATH } from './public/https.ts';
import { SETUP_HOST } from './public/page-hosts.ts';

export const CERTIFICATE_PATH = `${TRUST_PATH}/robonet.crt`;
export const ADDRESS_CERTIFICATE_PATH = `${TRUST_PATH}/robonet-addresses.crt`;
export const ENTRY_PATH = `${TRUST_PATH}/page.json`;

/** The host name and IP addresses at which the mesh's web page can be reached. */
export interface PageEntry {
  /** The web page's host name, or undefined while the web page is off. */
  readonly name: string | undefined;
  readonly addresses: readonly string[];
  /** True if HTTPS to the IP addresses needs the certificate at `ADDRESS_CERTIFICATE_PATH`. */
  readonly hasAddressCertificate: boolean;
}

const STYLE = `body { font: 1rem/1.5 system-ui; max-width: 28rem; margin: auto; padding: 1.5rem 1.25rem }
h1 { font-size: 1.5rem; letter-spacing: -0.02em }
summary { padding: 0.6rem 0; font-weight: 600 }
details { border-bottom: 1px solid #8884 }
details p { margin-top: 0 }
small { display: block; margin-top: 1rem; opacity: 80% }
[hidden] { display: none }
#status { font-weight: 600 }
.button { display: block; padding: 0.7rem; border-radius: 8px; background: #4f46e5; color: #fff; font-weight: 500; text-align: center; text-decoration: none }`;

/**
 * The page's script. It tests HTTPS with `fetch`, which fails without the warning that a link would show. It prefers
 * the host name, which outlasts a node and its address.
 */
const SCRIPT = `const byId = (id) => document.getElementById(id);
const ask = (origin) => fetch(origin + '${ENTRY_PATH}', { mode: 'no-cors', signal: AbortSignal.timeout(4000) });
const answers = (origin) => ask(origin).then(() => true, () => false);
const isSetupHost = location.hostname === '${SETUP_HOST}';
const hasCode = location.hash.startsWith('#pair=');
const movesOn = hasCode || (location.pathname === '/' && !isSetupHost);
const system = /Android/.test(navigator.userAgent) ? 'android' : 'standalone' in navigator && navigator.maxTouchPoints ? 'ios' : 'other';
byId(system).open = true;
byId('card').hidden = !isSetupHost;
byId('page').hidden = true;
byId('status').textContent = 'Looking for your mesh…';

// A device that was paired at an address has its key there, also once it finds the name.
const isPairedByAddress = /\\brobonet-paired=/.test(document.cookie);

async function look() {
  const { name, addresses, hasAddressCertificate } = await (await ask('')).json();
  if (!name) return '';
  const lacksName = isPairedByAddress || (location.hostname !== name && !(await answers(location.protocol + '//' + name)));
  const host = lacksName ? addresses.find((each) => each === location.hostname) ?? addresses[0] : name;
  if (!host) return 'This device cannot find ' + name + '. Connect it to the same router, without a VPN.';
  const needsOther = lacksName && hasAddressCertificate;
  byId('download').href = needsOther ? '${ADDRESS_CERTIFICATE_PATH}' : '${CERTIFICATE_PATH}';
  byId('compare').hidden = needsOther;
  if (!(await answers('https://' + host))) return 'After installing it, come back here. This page then goes on.';
  const url = 'https://' + host + '/' + location.hash;
  if (lacksName && hasCode) document.cookie = 'robonet-paired=yes; path=/; max-age=34560000';
  if (movesOn) return new Promise(() => location.replace(url));
  Object.assign(byId('open'), { href: url, textContent: 'Open ' + host }).parentNode.hidden = false;
  byId('download').className = '';
  byId('install').hidden = location.pathname === '/';
  byId('title').textContent = 'This device trusts the mesh';
  return '';
}

async function repeat() {
  const text = await look().catch(() => 'The mesh does not answer. This page keeps trying.');
  if (byId('status').textContent !== text) byId('status').textContent = text;
  byId('page').hidden = false;
  window.setTimeout(repeat, 2000);
}
repeat();`;

export const TRUST_PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Trust this mesh</title>
<link rel="icon" href="data:,">
<style>${STYLE}</style>
<main>
<div id="page">
<h1 id="title">Trust this mesh</h1>
<p hidden><a id="open" class="button"></a></p>
<p id="card" hidden>Adding a card? Its page appears here a minute or two after you switch it on. <a href="/">Look again</a></p>
<div id="install">
<p>Install its certificate once, and this device opens the mesh and its apps securely.</p>
<p><a id="download" class="button" href="${CERTIFICATE_PATH}">Download the certificate</a></p>
<details id="ios"><summary>iPhone and iPad</summary>
<p>Download it in Safari. Open Settings, Profile Downloaded, Install.
Then turn it on under General, About, Certificate Trust Settings.</p></details>
<details id="android"><summary>Android</summary>
<p>Search the settings for “CA certificate”, and choose the downloaded file.</p></details>
<details id="other"><summary>Computers</summary>
<p>Import the file as a trusted authority in the certificate settings of your browser or system.</p></details>
<small>It can vouch only for private IP addresses, and for names that end in .local or .internal.
<span id="compare">With a terminal, compare its SHA-256 fingerprint with the one that <code>robonet https local</code> shows.</span></small>
</div>
</div>
<p id="status" role="status"></p>
</main>
<script>${SCRIPT}</script>
</html>`;
