/** What a browser sees until it has a token or is paired. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { isServedByMesh, noticeOf, pause, post, RequestError, saveToken } from './api.ts';
import { createKey, offerOf, saveKey } from './device.ts';
import { NoticeView } from './notice.tsx';
import { parseRoute } from './route.ts';

const CONFIRMATION_POLLS = 600;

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
  if (isServedByMesh())
    return (
      <Card title="This device is not paired">
        <p>
          Ask an admin to run <code>robonet ui pair</code>. Then scan its QR code, or open its link here.
        </p>
      </Card>
    );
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

export function Pairing({ code }: { code: string }): JSX.Element {
  const [error, setError] = useState<unknown>();
  useEffect(() => void pair(code).then(() => location.reload(), setError), [code]);
  return (
    <Card title="Pairing this device">
      <div role="status">
        {error === undefined ? (
          <p>
            Waiting for <code>robonet ui pair</code> to confirm it…
          </p>
        ) : (
          <NoticeView {...noticeOf(error)} />
        )}
      </div>
      {error !== undefined && <a href="./">Go to the start page</a>}
    </Card>
  );
}

async function pair(code: string): Promise<void> {
  history.replaceState(null, '', '#/');
  const key = await createKey().catch(() => {
    throw new RequestError(
      { message: 'This browser cannot make a key.', next: 'Update it, and scan the code again.' },
      0,
    );
  });
  // A link with a wrong code must not cost a paired device its key.
  await post('pair', await offerOf(key, code));
  await saveKey(key);
  void navigator.storage.persist();
  for (let polls = 0; polls < CONFIRMATION_POLLS; polls += 1) {
    const [{ status }] = await Promise.allSettled([post('page', parseRoute(''))]);
    if (status === 'fulfilled') return;
    await pause(1_000);
  }
  throw new RequestError({ message: 'The pairing was not confirmed.', next: 'Run `robonet ui pair` again.' }, 0);
}
