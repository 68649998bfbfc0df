// English texts for the integrations in the administration.
import { translated } from '../../text/translation';

export const integrationsText = translated('integrations', {
  title: 'Integrations',
  intro: 'Start meetings from your learning platform, or show calls inside your own sites.',
  none: 'No platforms yet',
  add: 'Add platform',
  bigbluebutton: {
    title: 'BigBlueButton API',
    intro: 'For Moodle, Canvas, Greenlight and Nextcloud. Enter this URL and a secret in their BigBlueButton settings.',
    url: 'Server URL',
    create: 'Create secret',
    secret: (name: string) => `Shared secret for ${name}`,
    secretHint: "Copy this secret now. It won't be shown again.",
    trust: 'Viewers with a user ID skip the waiting room',
    doubts: "A user ID doesn't skip the waiting room",
    switching: 'After you switch, the platform no longer lists the recordings of its previous BigBlueButton server.',
  },
  lti: {
    title: 'LTI 1.3',
    intro:
      'For Blackboard, Brightspace and Open edX. First add a tool with these URLs there. Then add the platform here, with the values that it shows you.',
    login: 'Login URL',
    launch: 'Launch and redirect URL',
    create: 'Register',
    issuer: 'Issuer (platform ID)',
    client_id: 'Client ID',
    deployment_ids: 'Deployment IDs, separated by commas',
    authorization_url: 'Authentication request URL',
    jwks_url: 'Public keyset URL (JWKS)',
  },
  origins: {
    title: 'Embedding',
    intro: 'These sites may show calls inside their pages. Add only sites that you trust.',
    none: 'No site may embed calls yet',
    origin: 'Origin of the site',
    originPlaceholder: 'https://app.example.org',
    add: 'Allow',
    remove: 'Remove',
    removeQuestion: (origin: string) => `${origin} will no longer be able to embed calls.`,
  },
});
