// A list of keys that an administrator can add to and revoke from.
import type { ApiKeyDraft, ApiKeys, CreatedApiKey, ListedApiKey } from '@plenary/client';

import { administrationError } from '../../portal/administration/errors';
import { Paged } from '../../portal/paged.svelte';
import { Requests } from '../../rest/requests.svelte';

export class KeyList<Key extends { id: string }, Created extends { id: string }> {
  readonly requests = new Requests(administrationError);
  isAdding = $state(false);
  /** The new key, while its secret is shown. */
  created = $state.raw<Created | undefined>();
  /** Gets the focus when the focused element disappears. */
  addButton = $state<HTMLButtonElement | undefined>();

  constructor(
    readonly list: Paged<Key>,
    private readonly client: { revoke(id: string): Promise<void> },
  ) {}

  async add(request: Promise<Created>): Promise<void> {
    this.created = await request;
    this.isAdding = false;
    await this.list.reload();
  }

  readonly revoke = ({ id }: Key): void =>
    void this.requests.create(async () => {
      await this.client.revoke(id);
      if (this.created?.id === id) this.created = undefined;
      await this.list.reload();
      this.addButton?.focus();
    });

  closeForm(): void {
    this.isAdding = false;
    this.requests.error = '';
    this.addButton?.focus();
  }

  hideSecret(): void {
    this.created = undefined;
    this.addButton?.focus();
  }
}

/** The keys of one kind of learning platform, or else the ordinary API keys. */
export function apiKeyList(client: ApiKeys, platform?: ApiKeyDraft['platform']): KeyList<ListedApiKey, CreatedApiKey> {
  const list = new Paged(async (cursor) => {
    const { items, next } = await client.list({ cursor });
    return { items: items.filter((key) => key.platform === platform), next };
  });
  return new KeyList(list, client);
}
