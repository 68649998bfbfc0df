// A list of keys that an administrator can add to and revoke from.
import { administrationError } from '../../portal/administration/errors';
import type { Paged } from '../../portal/paged.svelte';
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
