/** The part of the set-up page with which a USB stick installs roboNet on its PC. */
import { html, raw } from 'hono/html';
import {
  diskContents,
  diskTitle,
  fitDisks,
  isEmpty,
  type PcDisk,
  unfitness,
} from '#agent/features/cluster/onboarding/public/pc-disks.ts';
import type { Stick } from '#agent/features/cluster/onboarding/public/stick.ts';

type Html = ReturnType<typeof html>;

/**
 * The script of the progress page. It keeps polling through the PC's restart, and reloads once the machine shows
 * another page.
 */
const FOLLOW = `const step = document.querySelector('[data-step]').dataset.step;
const look = async () => (await fetch('/', { signal: AbortSignal.timeout(20000) })).text();
const again = () => window.setTimeout(() => look().then((page) => page.includes('data-step="' + step + '"') ? again() : location.replace('/'), again), 3000);
again();`;

/**
 * Advice on the firmware's power-loss setting. It is shown during installation because the owner is at the PC then, and
 * no program can change that setting.
 */
const POWER_ADVICE =
  'Many PCs stay off after a power cut. Once roboNet is installed, open the firmware set-up, often with Del or F2 at power-on. Set "Restore on AC Power Loss", also called "AC Recovery" or "State After G3", to turn the PC on.';

/** Returns the progress page, which replaces the whole set-up page, or undefined if no installation has begun. */
export function installProgress(stick: Stick | undefined): { readonly title: string; readonly body: Html } | undefined {
  if (stick === undefined || stick.state.kind === 'idle') return undefined;
  const { kind, disk } = stick.state;
  const text =
    kind === 'installing'
      ? 'This takes a few minutes. Leave the stick plugged in. After a power cut, it starts over by itself.'
      : 'The PC restarts from that disk. Remove the stick once it has started.';
  const next = stick.onlyInstalls
    ? ''
    : html`<p>The set-up then continues at <a href="http://robonet.local">robonet.local</a>.</p>`;
  // oxfmt-ignore
  const body = html`<p data-step="${kind}">${diskTitle(disk)}</p><p>${text}</p><p>${POWER_ADVICE}</p>${next}<script>${raw(FOLLOW)}</script>`;
  return { title: kind === 'installing' ? 'Installing roboNet…' : 'roboNet is installed', body };
}

/**
 * Returns the `usual` set-up choices, preceded by the offer to install on a disk if the machine runs from a USB stick.
 * `form` adds the fields that a claim needs.
 */
export function withInstallOffer(stick: Stick | undefined, usual: Html, form: (fields: Html) => Html): Html {
  if (stick?.state.kind !== 'idle') return usual;
  const { disks, onlyInstalls, state } = stick;
  const error = state.error && html`<div class="notice critical" role="alert"><p>${state.error}</p></div>`;
  const offer = html`${error}
    <h2>Install roboNet on this PC</h2>
    ${disks.map((disk) => diskOffer(disk, form))}`;
  if (fitDisks(disks).length === 0)
    return html`${offer}
      <p>No usable built-in disk was found. If it has one, turn off RAID mode in its firmware.</p>
      ${onlyInstalls ? '' : usual}`;
  return onlyInstalls
    ? offer
    : html`${offer}
        <details>
          <summary>Run from the USB drive instead</summary>
          ${usual}
        </details>`;
}

function diskOffer(disk: PcDisk, form: (fields: Html) => Html): Html {
  const facts = html`<p><strong>${diskTitle(disk)}</strong><br />Contents: ${diskContents(disk)}</p>`;
  const unfit = unfitness(disk);
  if (unfit !== undefined)
    return html`${facts}
      <p>It cannot be used: ${unfit}.</p>`;
  const confirmation = isEmpty(disk)
    ? html`<button class="primary">Install on ${disk.name}</button>`
    : html`<label
          >Everything on it will be lost. To confirm, type ${disk.name}
          <input name="erase" autocomplete="off" autocapitalize="off" required
        /></label>
        <button class="danger">Erase ${disk.name} and install</button>`;
  return form(html`${facts}<input type="hidden" name="install" value="${disk.name} ${disk.digest}" />${confirmation}`);
}

/**
 * Starts installing on the disk that the posted form names, without waiting for the end. Throws if the disk has changed
 * or erasing it was not confirmed.
 */
export function beginInstall(stick: Stick | undefined, field: (name: string) => string): Promise<void> {
  const disk = fitDisks(stick?.disks ?? []).find(({ name, digest }) => `${name} ${digest}` === field('install'));
  if (disk === undefined) throw new Error('That disk has changed. Nothing was erased. Choose again.');
  const isConfirmed = isEmpty(disk) || field('erase').toLowerCase() === disk.name;
  if (!isConfirmed) throw new Error(`Nothing was erased. To erase that disk, type ${disk.name}.`);
  void stick?.install(disk);
  return Promise.resolve();
}
