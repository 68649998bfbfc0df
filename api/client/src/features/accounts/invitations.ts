// Invitations to create an account.
import type { Api } from '../../rest/api';
import type { CreatedInvitation, ImportField, Invitation, InvitationPreview, UserImport } from '../../rest/generated';

const PATH = 'api/auth/invitations';

export interface NewInvitation {
  email: string;
  name?: string | null;
  userType?: string | null;
  /** Sends the link by email, if the cluster has a mail server. */
  sendsEmail?: boolean;
}

export interface ImportOptions {
  /** Only reports what the import would do. */
  isDryRun?: boolean;
  /** Lets a dry run list faulty rows in `faults` instead of failing. */
  listsFaults?: boolean;
  /** Replaces the detected encoding, such as `windows-1250`. */
  encoding?: string;
  /** Replaces the detected content of the columns, from the left. */
  columns?: readonly ImportField[];
  /** Sends the links by email, if the cluster has a mail server. */
  sendsEmail?: boolean;
}

/** The invitations of a tenant, for its administrators. Every method throws an `ApiError` when the server refuses. */
export class Invitations {
  constructor(private readonly api: Api) {}

  /** Lists the open invitations, oldest first. */
  async list(): Promise<Invitation[]> {
    return this.api.request('GET', PATH);
  }

  async create({ email, name, userType, sendsEmail }: NewInvitation): Promise<CreatedInvitation> {
    const body = { email, name, user_type: userType, send_email: sendsEmail };
    return this.api.request('POST', PATH, body);
  }

  /** Invites all people in a CSV file, or none. The `details` of an error name the faulty rows. */
  async import(file: Blob, options: ImportOptions = {}): Promise<UserImport> {
    const { isDryRun = false, sendsEmail = false, listsFaults = false, encoding, columns } = options;
    const query = new URLSearchParams({ dry_run: String(isDryRun), send_email: String(sendsEmail) });
    if (listsFaults) query.set('list_faults', 'true');
    if (encoding !== undefined) query.set('encoding', encoding);
    if (columns !== undefined) query.set('columns', columns.join());
    return this.api.request('POST', `${PATH}/import?${query.toString()}` as const, file);
  }

  async revoke(invitation: string): Promise<void> {
    await this.api.request('DELETE', `${PATH}/${invitation}`);
  }
}

/** The name and the address for which an invitation was made. Needs no token. */
export async function invitedPerson(api: Api, invitation: string): Promise<InvitationPreview> {
  return api.request('POST', 'api/auth/invitation', { invitation });
}
