/** The entry of the browser code, and the frame around every page. */
import { noticeOf } from './api.ts';
import { type JSX, render } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ADVANCED_PANEL, MORE_PANEL, type Route } from '../panels/protocol.ts';
import { Actions } from './actions.tsx';
import { Announcer } from './announcer.tsx';
import { Blocks } from './blocks.tsx';
import { keepPageFiles } from './by-address.ts';
import { isServedByMesh } from './connection.ts';
import { Icon } from './icon.tsx';
import { AdvancedPage, Menu, MorePage, parentOf } from './menu.tsx';
import { NoticeView } from './notice.tsx';
import { hrefOf } from './route.ts';
import { Sentence } from './sentence.tsx';
import { readSetting, writeSetting } from './settings.ts';
import { Pairing, SignIn } from './sign-in.tsx';
import { usePage, useRoute } from './use-page.ts';

const THEME_KEY = 'robonet-theme';

function App(): JSX.Element {
  const route = useRoute();
  const [isPaused, setPaused] = useState(false);
  /** Whether a narrow screen shows the sentence box. A wide screen always shows it. */
  const [isAsking, setAsking] = useState(false);
  const { page, route: shown, error, refresh } = usePage(route, isPaused);
  const panel = page?.panels.find(({ id }) => id === route.panel);
  const title = route.item ?? panel?.title ?? 'roboNet';
  const parent = panel && parentOf(panel);
  const above = route.item === undefined ? page?.panels.find(({ id }) => id === parent) : panel;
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
  const isSignedIn = page !== undefined;
  useEffect(() => {
    if (isSignedIn && isServedByMesh()) void Promise.allSettled([keepPageFiles()]);
  }, [isSignedIn]);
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
        <Menu panels={page?.panels ?? []} current={panel} />
        <button class="ask" aria-expanded={isAsking} aria-controls="sentence" onClick={() => setAsking(!isAsking)}>
          <Icon name="sentence" />
          Ask
        </button>
        <div class="tools">
          <small>{page && `Acting as ${page.operator}`}</small>
          <Tools isPaused={isPaused} onPause={setPaused} />
        </div>
      </header>
      <main>
        <Sentence isOpen={isAsking} onRun={refresh} />
        <div class="title">
          <div>
            {above && <a href={hrefOf({ panel: above.id })}>{above.title}</a>}
            <h1 ref={heading} tabIndex={-1}>
              {title}
            </h1>
          </div>
          {isPaused && <span class="status warning">Updates paused</span>}
          {route.panel === MORE_PANEL && (
            <div class="tools">
              <Tools isPaused={isPaused} onPause={setPaused} />
            </div>
          )}
          {panel?.search !== undefined && route.item === undefined && (
            <Search key={place} label={panel.search} route={route} />
          )}
        </div>
        {route.item === undefined && panel?.summary && <p class="note lead">{panel.summary}</p>}
        <div role="alert">{error && <NoticeView {...noticeOf(error)} text={`Not updating: ${error.message}`} />}</div>
        <Actions route={route} onDone={refresh} onFocusLost={() => heading.current?.focus({ preventScroll: true })}>
          {blocks ? (
            <Blocks
              key={place}
              route={route}
              blocks={blocks}
              loadedSection={shown?.section}
              isStale={error !== undefined}
            />
          ) : (
            !error && <p class="empty">Loading…</p>
          )}
          {page && route.panel === MORE_PANEL && <MorePage page={page} />}
          {page && route.panel === ADVANCED_PANEL && <AdvancedPage page={page} />}
        </Actions>
        {page && <Announcer problems={page.problems} />}
      </main>
    </div>
  );
}

/** The buttons that pause the page and switch its theme. A narrow screen shows them only under More. */
function Tools({ isPaused, onPause }: { isPaused: boolean; onPause: (isPaused: boolean) => void }): JSX.Element {
  return (
    <>
      <button
        class="quiet"
        aria-label="Pause updates"
        title="Pause updates"
        aria-pressed={isPaused}
        onClick={() => onPause(!isPaused)}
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
    </>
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

/** Toggles between light and dark. Switching back to the system's theme makes the page follow the system again. */
function switchTheme(): void {
  const opposite = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
  writeSetting(THEME_KEY, readSetting(THEME_KEY) === opposite ? '' : opposite);
  applyTheme();
}

function applyTheme(): void {
  document.documentElement.style.colorScheme = readSetting(THEME_KEY);
}

const pairingCode = (): string | undefined => /^#pair=([\w-]+)/.exec(location.hash)?.[1];
const code = pairingCode();

applyTheme();
addEventListener('hashchange', () => {
  if (pairingCode() !== undefined) location.reload();
});
render(code === undefined ? <App /> : <Pairing code={code} />, document.getElementById('app') ?? document.body);
