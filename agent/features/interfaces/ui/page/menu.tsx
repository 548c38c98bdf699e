/** The main menu, and the page that lists everything else. */
import { Fragment, type JSX } from 'preact';
import { useContext } from 'preact/hooks';
import { ADVANCED_PANEL, MAIN_PANELS, MORE_PANEL, type Page } from '../panels/protocol.ts';
import { Controls } from './buttons.tsx';
import { post } from './api.ts';
import { isByAddress } from './by-address.ts';
import { connection, isServedByMesh } from './connection.ts';
import { deleteKey } from './device.ts';
import { Icon } from './icon.tsx';
import { NoticeView } from './notice.tsx';
import { hrefOf } from './route.ts';

type Entry = Page['panels'][number];

/** The panels under More, the most used first. Every other panel without a tab is under Advanced. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  Upkeep: ['setup', 'releases', 'network', 'time'],
  Monitoring: ['alerts', 'receivers', 'timeline', 'logs', 'operations', 'support'],
  Access: ['devices', 'approvals'],
  Data: ['disks', 'volumes', 'files'],
  Other: [ADVANCED_PANEL],
};

const isUnderMore = ({ id, parent }: Entry): boolean => !MAIN_PANELS.includes(parent ?? id);

const isAdvanced = (entry: Entry): boolean =>
  isUnderMore(entry) && entry.parent === undefined && !Object.values(GROUPS).flat().includes(entry.id);

/** Returns the ID of the page that lists this panel, unless that is the main menu or More. */
export const parentOf = (entry: Entry): string | undefined => (isAdvanced(entry) ? ADVANCED_PANEL : entry.parent);

function EntryLink({ id, title, badge, isCurrent }: Entry & { isCurrent?: boolean }): JSX.Element {
  return (
    <a href={hrefOf({ panel: id })} aria-current={isCurrent ? 'page' : undefined}>
      <Icon name={id} />
      {title} {badge > 0 && <span class="badge">{badge}</span>}
    </a>
  );
}

function Tile({ id, title, summary, badge }: Entry): JSX.Element {
  return (
    <a href={hrefOf({ panel: id })} class={summary && 'described'}>
      <Icon name={id} />
      <span>
        {title} {summary && <small>{summary}</small>}
      </span>
      {badge > 0 && <span class="badge">{badge}</span>}
    </a>
  );
}

export function Menu({ panels, current }: { panels: Page['panels']; current: Entry | undefined }): JSX.Element {
  const section = current && (isUnderMore(current) ? MORE_PANEL : (current.parent ?? current.id));
  const hiddenBadges = panels.filter(isUnderMore).reduce((sum, { badge }) => sum + badge, 0);
  const entries = MAIN_PANELS.flatMap((id) => panels.find((panel) => panel.id === id) ?? []);
  return (
    <nav aria-label="Pages">
      {entries.map((entry) => (
        <EntryLink
          key={entry.id}
          {...entry}
          badge={entry.id === MORE_PANEL ? hiddenBadges : entry.badge}
          isCurrent={entry.id === section}
        />
      ))}
    </nav>
  );
}

export function AdvancedPage({ page }: { page: Page }): JSX.Element {
  return (
    <nav class="more" aria-label="Advanced pages">
      {page.panels
        .filter(isAdvanced)
        .toSorted((a, b) => a.title.localeCompare(b.title))
        .map((entry) => (
          <Tile key={entry.id} {...entry} />
        ))}
    </nav>
  );
}

export function MorePage({ page }: { page: Page }): JSX.Element {
  const { track } = useContext(Controls);
  const signOut = (): void => {
    if (!confirm('Sign out? An admin must then pair this device again.')) return;
    void track('Signing out…', async () => {
      // Deleting the key ends this device's access, also if the mesh cannot record it.
      await Promise.allSettled([post('sign-out', {})]);
      await deleteKey();
      location.reload();
      return { message: 'Signed out.' };
    });
  };
  return (
    <>
      {isByAddress && connection().base !== '' && (
        <NoticeView
          tone="warning"
          text={`This device is paired at ${location.host}, which has stopped serving it.`}
          next={`It goes on through ${page.via}, but gets no updates of this page. If that address is gone for good, get a code under Devices, and type it at ${connection().base}.`}
        />
      )}
      <nav class="more" aria-label="More pages">
        {Object.entries(GROUPS).map(([title, ids]) => (
          <Fragment key={title}>
            <h2>{title}</h2>
            {ids
              .flatMap((id) => page.panels.filter((entry) => entry.id === id))
              .map((entry) => (
                <Tile key={entry.id} {...entry} />
              ))}
          </Fragment>
        ))}
      </nav>
      <p class="card account">
        Signed in as {page.operator}
        {isServedByMesh() && <button onClick={signOut}>Sign out</button>}
      </p>
    </>
  );
}
