// English texts for the room of a learning platform. Only its calls load them.
export const platformRoomText = {
  welcome: 'Welcome message',
  unsupported: "Your learning platform asked for settings that don't apply in this meeting:",
  added: 'Slides from your learning platform were added:',
  failed: (name: string) => `${name} couldn't be added as slides.`,
  addYourself: 'Add the file yourself, as a PDF.',
  retry: 'Try again',
};
