/** How features turn the user's devices on and off during a call. */
export interface DeviceSwitches {
  /** Mutes or unmutes without saving a preference. */
  setMic(on: boolean): Promise<void>;
  setCamera(on: boolean): Promise<void>;
  /** Applies the user's choice and saves it for the next meeting, unlike changes by a host or "Be right back". */
  chooseMic(on: boolean): Promise<void>;
  chooseCamera(on: boolean): Promise<void>;
  shareScreen(on: boolean): Promise<void>;
}
