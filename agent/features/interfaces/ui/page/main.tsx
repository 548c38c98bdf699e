/** The entry of the browser code, and the frame around every page. */
import { type JSX, render } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Page, Route } from '../panels/protocol.ts';
import { Actions } from './actions.tsx';
import { saveToken } from './api.ts';
import { Blocks } from './blocks.tsx';
import { Icon } from './icon.tsx';
import { NoticeView } from './notice.tsx';
import { hrefOf } from './route.ts';
import { Sentence } from './sentence.tsx';
import { usePage, useRoute } from './use-page.ts';

const HOUR = 3_600_000;
const RANGES = { '10 min': HOUR / 6, '1 h': HOUR, '24 h': 24 * HOUR, '7 d': 168 * HOUR, '30 d': 720 * HOUR };
const THEME_KEY = 'robonet-theme';

function App(): JSX.Element {
  const route = useRoute();
  const [isPaused, setPaused] = useState(false);
  const { page, route: shown, error, refresh } = usePage(route, isPaused);
  const panel = page?.panels.find(({ id }) => id === route.panel);
  const title = route.item ?? panel?.title ?? 'roboNet';
  const place = hrefOf({ panel: route.panel, item: route.item });
  const blocks = shown?.panel === route.panel && shown.item === route.item ? page?.blocks : undefined;
  const heading = useRef<HTMLHeadingElement>(null);
  const visited = useRef(place);
  useEffect(() => {
    document.title = page ? `${title} · ${page.mesh} · roboNet` : 'roboNet';
  }, [title, page?.mesh]);
  useEffect(() => {
    if (visited.current === place) return;
    visited.current = place;
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [place]);
  if (error?.status === 401) return <SignIn onSaved={refresh} />;
  return (
    <div class="frame">
      <header class="side">
        <button class="skip" onClick={() => heading.current?.focus()}>
          Skip to content
        </button>
        <a class="brand" href="#/">
          <img src="icon.svg" alt="" width="32" height="32" />
          <span>
            <strong>{page?.mesh ?? 'roboNet'}</strong>
            <small>{page && `via ${page.via}`}</small>
          </span>
        </a>
        <Menu panels={page?.panels ?? []} current={route.panel} />
        <div class="tools">
          <small>{page && `Acting as ${page.operator}`}</small>
          <button
            class="quiet"
            aria-label="Pause updates"
            title="Pause updates"
            aria-pressed={isPaused}
            onClick={() => setPaused(!isPaused)}
          >
            <Icon name={isPaused ? 'play' : 'pause'} />
          </button>
          <button
            class="quiet"
            aria-label="Switch between light and dark"
            title="Switch between light and dark"
            onClick={switchTheme}
          >
            <Icon name="theme" />
          </button>
        </div>
      </header>
      <main>
        <Sentence onRun={refresh} />
        <div class="title">
          <div>
            {route.item !== undefined && <a href={hrefOf({ panel: route.panel })}>{panel?.title ?? 'Back'}</a>}
            <h1 ref={heading} tabIndex={-1}>
              {title}
            </h1>
          </div>
          {isPaused && <span class="status warning">Updates paused</span>}
          {blocks?.some(({ kind }) => kind === 'chart') && <RangePicker route={route} />}
          {panel?.search !== undefined && <Search key={place} label={panel.search} route={route} />}
        </div>
        <div role="alert">
          {error && <NoticeView tone="critical" text={`Not updating: ${error.message}`} next={error.next} />}
        </div>
        <Actions route={route} onDone={refresh} onFocusLost={() => heading.current?.focus({ preventScroll: true })}>
          {blocks ? (
            <Blocks key={place} blocks={blocks} isStale={error !== undefined} />
          ) : (
            !error && <p class="empty">Loading…</p>
          )}
        </Actions>
      </main>
    </div>
  );
}

function Menu({ panels, current }: { panels: Page['panels']; current: string }): JSX.Element {
  const menu = useRef<HTMLElement>(null);
  useEffect(() => {
    const link = menu.current?.querySelector<HTMLElement>('[aria-current]');
    menu.current?.scrollTo({ left: (link?.offsetLeft ?? 0) - innerWidth / 3 });
  }, [current, panels.length]);
  return (
    <nav ref={menu} aria-label="Pages">
      {panels.map(({ id, title, badge }) => (
        <a key={id} href={hrefOf({ panel: id })} aria-current={id === current ? 'page' : undefined}>
          <Icon name={id} />
          {title} {badge > 0 && <span class="badge">{badge}</span>}
        </a>
      ))}
    </nav>
  );
}

function RangePicker({ route }: { route: Route }): JSX.Element {
  return (
    <nav class="ranges" aria-label="Time range">
      {Object.entries(RANGES).map(([label, sinceMs]) => (
        <a
          key={label}
          href={hrefOf({ ...route, sinceMs })}
          aria-current={sinceMs === (route.sinceMs ?? HOUR) ? 'true' : undefined}
        >
          {label}
        </a>
      ))}
    </nav>
  );
}

function Search({ label, route }: { label: string; route: Route }): JSX.Element {
  const [query, setQuery] = useState(route.query ?? '');
  const submit = (event: Event): void => {
    event.preventDefault();
    location.hash = hrefOf({ ...route, query });
  };
  return (
    <form class="row" role="search" onSubmit={submit}>
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        value={query}
        onInput={(event) => setQuery(event.currentTarget.value)}
      />
      <button>Search</button>
    </form>
  );
}

function SignIn({ onSaved }: { onSaved: () => void }): JSX.Element {
  const [attempts, setAttempts] = useState(0);
  const submit = (event: Event): void => {
    event.preventDefault();
    saveToken(String(new FormData(event.currentTarget as HTMLFormElement).get('token')));
    onSaved();
    setTimeout(() => setAttempts(attempts + 1), 1_000);
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={submit}>
        <img src="icon.svg" alt="" width="44" height="44" />
        <h1>Sign in to roboNet</h1>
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
    </main>
  );
}

/** Switching back to the system's theme follows the system again. */
function switchTheme(): void {
  const opposite = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
  localStorage.setItem(THEME_KEY, localStorage.getItem(THEME_KEY) === opposite ? '' : opposite);
  applyTheme();
}

function applyTheme(): void {
  document.documentElement.style.colorScheme = localStorage.getItem(THEME_KEY) ?? '';
}

applyTheme();
render(<App />, document.getElementById('app') ?? document.body);
