//! The errors for rejected commands about files.

use plenary_directory::state::FileRejection;

use crate::http::problem::{Code, Problem};

impl From<FileRejection> for Problem {
    fn from(rejection: FileRejection) -> Self {
        match rejection {
            FileRejection::NotFound => Self::new(
                Code::FileNotFound,
                "there is no file with this id that you can use: take the `id` from POST or GET …/files",
            ),
            FileRejection::NotOwner => {
                Self::new(Code::AccessDenied, "this is not your file: only its owner and hosts can delete it")
            }
        }
    }
}
