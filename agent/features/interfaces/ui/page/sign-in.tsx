/** What a browser sees until it has a token or is paired. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { noticeOf, post, RequestError, runJob, saveToken } from './api.ts';
import { isByAddress } from './by-address.ts';
import { awaitsAdmin, connection, isServedByMesh, otherAddresses, pause } from './connection.ts';
import { checkStorage, createKey, keyOfCode, offerOf, publicKeyOf, saveKey } from './device.ts';
import { NoticeView } from './notice.tsx';
import { readSetting, writeSetting } from './settings.ts';
import { formatCode, lettersOf, RECOVERY_LETTERS } from '../codes.ts';
import type { Message } from '../panels/protocol.ts';

const CONFIRMATION_POLLS = 600;
const USED_CODE_KEY = 'robonet-used-code';
const POLLS_PER_OFFER = 5;
const STORAGE_ADVICE =
  'Your code is still unused. Leave private browsing, allow website data, or open this address in another browser.';
/** Whether this is Safari on iOS, which deletes the key of a site left unvisited, unless it is a Home Screen app. */
const losesKey = 'standalone' in navigator && navigator.standalone === false && navigator.maxTouchPoints > 0;

function Card({ title, children }: { title: string; children: ComponentChildren }): JSX.Element {
  return (
    <main class="sign-in">
      <div class="card">
        <img src="icon.svg" alt="" width="44" height="44" />
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
}

export function SignIn({ onSaved }: { onSaved: () => void }): JSX.Element {
  const [attempts, setAttempts] = useState(0);
  const submit = (event: Event): void => {
    event.preventDefault();
    saveToken(String(new FormData(event.currentTarget as HTMLFormElement).get('token')));
    onSaved();
    setTimeout(() => setAttempts(attempts + 1), 1_000);
  };
  if (isServedByMesh()) return <Pairing code="" />;
  return (
    <Card title="Sign in to roboNet">
      <form onSubmit={submit}>
        <p>
          Open the address that <code>robonet ui</code> printed, or paste it here. Its token changes at each start.
        </p>
        <label>
          Address or token
          <input name="token" type="password" autocomplete="off" required />
        </label>
        <div role="alert">
          {attempts > 0 && <NoticeView key={attempts} tone="critical" text="That token is not valid." next="" />}
        </div>
        <button class="primary">Sign in</button>
      </form>
    </Card>
  );
}

/** The pairing form. `code` is the pairing code from a link; if it is empty, the user types the code. */
export function Pairing({ code }: { code: string }): JSX.Element {
  const [typed, setTyped] = useState(code);
  const [message, setMessage] = useState<Message>();
  const isUnfinished = code === '' && awaitsAdmin();
  const start = (event?: Event): void => {
    event?.preventDefault();
    setMessage({ tone: 'active', text: 'Waiting for the pairing to be confirmed…', next: '' });
    pair(typed === code ? code : formatCode(lettersOf(typed))).then(
      () => {
        // Until now the address had the code, so that a reload or another browser could try again.
        history.replaceState(null, '', '#/');
        location.reload();
      },
      (error: unknown) => setMessage(noticeOf(error)),
    );
  };
  useEffect(() => {
    if (code !== '' && !losesKey) start();
  }, []);
  return (
    <Card title={code === '' ? 'This device is not paired' : 'Pairing this device'}>
      {isUnfinished && (
        <NoticeView
          tone="active"
          text="This mesh has no admin yet."
          next="If you have just signed in, this browser has lost its key. Use another browser."
        >
          <a class="button primary" href={`http://${location.host}/`}>
            Finish the set-up
          </a>
        </NoticeView>
      )}
      {losesKey && (
        <NoticeView
          tone="warning"
          text="Safari forgets this pairing if you stay away for a while."
          next="To keep it, copy the code, tap Share and Add to Home Screen, and sign in from the new icon."
        />
      )}
      <form onSubmit={start}>
        {code === '' && <p>An admin gets a code for you under Devices. Your printed sign-in code works too.</p>}
        <label>
          Code
          <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} autocomplete="off" required />
        </label>
        <div role="status">{message && <NoticeView {...message} />}</div>
        <button class={isUnfinished ? undefined : 'primary'} disabled={message?.tone === 'active'}>
          Sign in
        </button>
      </form>
      {code === '' && isByAddress && <OtherAddresses />}
      {message?.tone === 'critical' && code !== '' && <a href="./">Go to the start page</a>}
    </Card>
  );
}

/** Links to the other nodes' addresses, because a browser can use its key only at the address where it was paired. */
function OtherAddresses(): JSX.Element | null {
  const urls = otherAddresses();
  if (urls.length === 0) return null;
  return (
    <>
      <p>If this device was paired at another node's address, open that address, even if that node is off.</p>
      <div class="row">
        {urls.map((url) => (
          <a key={url} class="button" href={url}>
            {new URL(url).host}
          </a>
        ))}
      </div>
    </>
  );
}

/** Pairs the browser's `own` key with a sign-in code. If that fails, as without a quorum, keeps the code's key. */
async function recover(code: string, own: CryptoKeyPair): Promise<void> {
  const printed = await keyOfCode(code, await post<string[]>('recovery-keys', {}));
  if (printed === undefined) throw new Error('This code is wrong, or was revoked.');
  await saveKey(printed);
  const key = `rnop1.${await publicKeyOf(own)}`;
  const [{ status }] = await Promise.allSettled([runJob('recover', { key })]);
  if (status === 'fulfilled') await saveKey(own);
}

async function isPaired(): Promise<boolean> {
  const [{ status }] = await Promise.allSettled([post('paired', {})]);
  return status === 'fulfilled';
}

async function pair(code: string): Promise<void> {
  // A bookmark or a Home Screen icon may have kept the link.
  if (readSetting(USED_CODE_KEY) === code && (await isPaired())) return;
  const key = await createKey().catch(() => {
    throw new Error('This browser cannot make a key. Update it, and try again.');
  });
  void navigator.storage?.persist?.();
  await checkStorage().catch((error: unknown) => {
    throw new RequestError({ message: (error as Error).message, next: STORAGE_ADVICE }, 0);
  });
  if (lettersOf(code).length === RECOVERY_LETTERS) return recover(code, key);
  // A link with a wrong code must not cost a paired device its key.
  const offer = await offerOf(key, code);
  await post('pair', offer);
  await saveKey(key);
  writeSetting(USED_CODE_KEY, code);
  connection().login = undefined;
  for (let polls = 1; polls <= CONFIRMATION_POLLS; polls += 1) {
    if (await isPaired()) return;
    // A first node that has lost power has forgotten the offer.
    if (polls % POLLS_PER_OFFER === 0 && awaitsAdmin()) await Promise.allSettled([post('pair', offer)]);
    await pause(1_000);
  }
  throw new Error('The pairing was not confirmed. Ask for a new code.');
}
