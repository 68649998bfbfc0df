// The webhooks of a tenant.
import type { Api, Method } from '../../rest/api';
import type { Webhook as WebhookFields, WebhookDelivery as Delivery } from '../../rest/generated';

/** An application's endpoint that receives meeting events. */
export type Webhook = WebhookFields & {
  /** Present only in the response that creates the secret. */
  secret?: string;
};

/** The editable fields. */
export type WebhookDraft = Pick<Webhook, 'url' | 'description'> & { events: string[] | null };

export interface DeliveryPage {
  deliveries: Delivery[];
  /** The cursor of the next page, if there is one. */
  next: string | undefined;
}

/** Deliveries per page. */
const PAGE = 20;

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class Webhooks {
  constructor(private readonly api: Pick<Api, 'request'>) {}

  /** Lists the webhooks, oldest first. */
  async list(): Promise<Webhook[]> {
    return this.#ask('GET', '');
  }

  /** Returns the webhook with its secret, which can't be read later. */
  async create(draft: WebhookDraft): Promise<Webhook> {
    // The result of a change is cast: it is empty only if someone deletes the webhook at the same moment.
    return (await this.#ask('POST', '', draft)) as Webhook;
  }

  async read(id: string): Promise<Webhook> {
    return this.#ask('GET', id);
  }

  async update(id: string, change: Partial<WebhookDraft & Pick<Webhook, 'is_enabled'>>): Promise<Webhook> {
    return (await this.#ask('PATCH', id, change)) as Webhook;
  }

  async delete(id: string): Promise<void> {
    await this.#ask('DELETE', id);
  }

  /** Returns the webhook with its new secret. */
  async rotateSecret(id: string): Promise<Webhook> {
    return (await this.#ask('POST', `${id}/rotate-secret`)) as Webhook;
  }

  async test(id: string): Promise<void> {
    await this.#ask('POST', `${id}/test`);
  }

  /** Lists a webhook's deliveries, newest first. */
  async deliveries(
    id: string,
    { onlyFailed, after }: { onlyFailed: boolean; after?: string | undefined },
  ): Promise<DeliveryPage> {
    const query = [
      `limit=${PAGE}`,
      ...(onlyFailed ? ['status=failed'] : []),
      ...(after === undefined ? [] : [`cursor=${encodeURIComponent(after)}`]),
    ];
    const page = await this.#ask('GET', `${id}/deliveries?${query.join('&')}`);
    return { deliveries: [...page], next: page.next_cursor };
  }

  /** A delivery's JSON payload. */
  async payload(id: string, delivery: string): Promise<string> {
    const { payload } = await this.#ask('GET', `${id}/deliveries/${delivery}`);
    return JSON.stringify(payload, undefined, 2);
  }

  /** Resends one event, or all failed events. */
  async replay(id: string, delivery?: string): Promise<void> {
    await this.#ask('POST', delivery === undefined ? `${id}/replay` : `${id}/deliveries/${delivery}/replay`);
  }

  #ask<M extends Method, P extends string>(method: M, path: P, body?: object) {
    return this.api.request(method, `api/webhooks${path === '' ? '' : `/${path}`}` as `api/webhooks/${P}`, body);
  }
}
