// The nodes of the cluster.
import type { Api } from '../../rest/api';
import type { CurrentUser, Node, Relay } from '../../rest/generated';

/** Whether a user may see and drain nodes. Only the administrators of the tenant `default` may. */
export function isClusterAdministrator(user: Pick<CurrentUser, 'campus_id' | 'user_type'>): boolean {
  return user.user_type === 'admin' && user.campus_id === 'default';
}

/** For the administrators of the cluster. Every method throws an `ApiError` when the server refuses. */
export class Nodes {
  constructor(private readonly api: Api) {}

  async list(): Promise<Node[]> {
    return (await this.api.request('GET', 'api/nodes')).nodes;
  }

  /** Lists the media links between the nodes, one for each direction. */
  async relays(): Promise<Relay[]> {
    return (await this.api.request('GET', 'api/nodes/relays')).relays;
  }

  /** Starts to move everyone to other nodes. The sessions that remain at the deadline are closed. */
  async drain(node: number, deadlineSeconds?: number): Promise<void> {
    await this.api.request('POST', `api/nodes/${node}/drain`, { deadline_seconds: deadlineSeconds });
  }

  /** Lets a node accept people again. */
  async undrain(node: number): Promise<void> {
    await this.api.request('DELETE', `api/nodes/${node}/drain`);
  }
}
