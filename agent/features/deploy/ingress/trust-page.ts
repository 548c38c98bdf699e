/** The page from which a device installs the local authority. It is served over HTTP, so it shows no fingerprint. */
import { TRUST_PATH } from './public/https.ts';

export const CERTIFICATE_PATH = `${TRUST_PATH}/robonet.crt`;

export const TRUST_PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Trust this mesh</title>
<style>body { font: 1.05rem/1.5 system-ui; max-width: 36rem; margin: auto; padding: 1rem } h2 { font-size: 1.1rem }</style>
<main>
<h1>Trust this mesh</h1>
<p>Install this certificate once, and this device opens all apps of the mesh over HTTPS.
It can vouch only for names that end in .local or .internal.</p>
<p><a href="${CERTIFICATE_PATH}"><strong>Download the certificate</strong></a></p>
<p id="compare">Compare its SHA-256 fingerprint, in its details, with the one that <code>robonet https local</code> shows.</p>
<h2>iPhone and iPad</h2>
<p>Download it in Safari. Open Settings, Profile Downloaded, Install.
Then turn it on under General, About, Certificate Trust Settings.</p>
<h2>Android</h2>
<p>Search the settings for “CA certificate”, and choose the downloaded file.</p>
<h2>Computers</h2>
<p>Import the file as a trusted authority in the certificate settings of your browser or system.</p>
<p id="pair" hidden>When it is installed, <a><strong>open your mesh and become its admin</strong></a>.
Keep this page until then: its address holds your only code.</p>
</main>
<script>
if (location.hash.startsWith('#pair=')) {
  document.querySelector('#pair a').href = 'https://' + location.host + '/' + location.hash;
  document.querySelector('#compare').replaceWith(document.querySelector('#pair'));
  document.querySelector('#pair').hidden = false;
}
</script>
</html>`;
