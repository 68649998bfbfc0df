/** A Svelte attachment that reports whenever its element scrolls into view. */
export const whenSeen =
  (onseen: () => void) =>
  (element: Element): (() => void) => {
    const observer = new IntersectionObserver((entries) => {
      if (entries.some(({ isIntersecting }) => isIntersecting)) onseen();
    });
    observer.observe(element);
    return () => observer.disconnect();
  };
