//! What uploaded files need of a bucket: objects of any size, in pieces, and lists of any length, in pages.

use alphorn_config::time::parse_time;
use alphorn_model::TimestampMs;
use bytes::Bytes;
use http::{Response, StatusCode};
use rusty_s3::{
    S3Action as _,
    actions::{CreateMultipartUpload, ListObjectsV2},
};

use super::{Bucket, check_status, element, header, sign};
use crate::{Result, TargetError};

/// A multipart upload. Its object exists once it is completed.
pub struct Upload {
    key: String,
    id: String,
    etags: Vec<String>,
}

/// A page of a list of objects.
pub struct ObjectPage {
    /// Their names, and when they were stored.
    pub objects: Vec<(String, Option<TimestampMs>)>,
    /// Where the list continues.
    pub next: Option<String>,
}

fn invalid(what: &str) -> TargetError {
    TargetError::Failed(format!("its {what} is invalid"))
}

fn text(response: &Response<Bytes>) -> String {
    String::from_utf8_lossy(response.body()).into_owned()
}

/// Returns the content of all elements with this name.
fn elements<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let (start, end) = (format!("<{name}>"), format!("</{name}>"));

    xml.split(&start).skip(1).filter_map(|rest| Some(rest.split_once(&end)?.0)).collect()
}

impl Bucket {
    /// Returns at most `length` bytes from an offset, and the size of the object, if it exists.
    pub async fn get_piece(&self, name: &str, offset: u64, length: u64) -> Result<Option<(Bytes, u64)>> {
        let (key, range) = (self.key(name), format!("bytes={offset}-{}", offset + length - 1));
        let action = self.bucket.get_object(Some(&self.credentials), &key);
        let response = self.send(sign(action, vec![("range", range)], Bytes::new())).await?;

        match response.status() {
            StatusCode::NOT_FOUND => return Ok(None),
            // An empty object has no first byte.
            StatusCode::RANGE_NOT_SATISFIABLE if offset == 0 => return Ok(Some((Bytes::new(), 0))),
            _ => {}
        }

        let response = check_status("read an object", response)?;
        let size = match header(&response, "content-range") {
            Some(range) => range.rsplit_once('/').and_then(|(_, size)| size.parse().ok()),
            None => (offset == 0).then_some(response.body().len() as u64),
        };

        Ok(Some((response.into_body(), size.ok_or_else(|| invalid("range of an object"))?)))
    }

    /// Begins to store an object in parts.
    pub async fn begin_upload(&self, name: &str) -> Result<Upload> {
        let key = self.key(name);
        let action = self.bucket.create_multipart_upload(Some(&self.credentials), &key);
        let response =
            check_status("begin an upload", self.send(sign(action, Vec::new(), Bytes::new())).await?)?;

        let created = CreateMultipartUpload::parse_response(&text(&response))
            .map_err(|_| invalid("id of an upload"))?;
        Ok(Upload { key, id: created.upload_id().to_owned(), etags: Vec::new() })
    }

    /// Stores the next part. All but the last one must have at least 5 MiB.
    pub async fn put_part(&self, upload: &mut Upload, content: Bytes) -> Result<()> {
        let number = u16::try_from(upload.etags.len() + 1).map_err(TargetError::invalid)?;
        let action = self.bucket.upload_part(Some(&self.credentials), &upload.key, number, &upload.id);
        let response = check_status("store a part", self.send(sign(action, Vec::new(), content)).await?)?;

        upload.etags.push(header(&response, "etag").ok_or_else(|| invalid("receipt for a part"))?.to_owned());
        Ok(())
    }

    /// Joins the parts.
    pub async fn complete_upload(&self, Upload { key, id, etags }: &Upload) -> Result<()> {
        let request = {
            let action = || {
                self.bucket.complete_multipart_upload(
                    Some(&self.credentials),
                    key,
                    id,
                    etags.iter().map(String::as_str),
                )
            };
            let body = action().body().map_err(|_| invalid("list of parts"))?;
            sign(action(), Vec::new(), body.into())
        };
        let response = check_status("complete an upload", self.send(request).await?)?;

        // The status is sent before the work is done.
        match element(&response, "Code") {
            Some(code) => Err(TargetError::Failed(format!("cannot complete an upload: {code}"))),
            None => Ok(()),
        }
    }

    /// Deletes the parts of an upload.
    pub async fn abort_upload(&self, Upload { key, id, .. }: &Upload) -> Result<()> {
        let action = self.bucket.abort_multipart_upload(Some(&self.credentials), key, id);

        check_status("abort an upload", self.send(sign(action, Vec::new(), Bytes::new())).await?).map(drop)
    }

    /// Returns some of the uploads that were neither completed nor aborted: each one's name, and when it began.
    pub async fn open_uploads(&self) -> Result<Vec<(String, Option<TimestampMs>, Upload)>> {
        let mut action = self.bucket.get_object(Some(&self.credentials), "");
        action.query_mut().insert("uploads", "");
        action.query_mut().insert("prefix", self.prefix.clone());
        let xml =
            text(&check_status("list uploads", self.send(sign(action, Vec::new(), Bytes::new())).await?)?);

        let parse = |upload: &str| {
            let [key, id, began] = ["Key", "UploadId", "Initiated"].map(|name| elements(upload, name).pop());
            let name = key?.strip_prefix(&self.prefix)?.to_owned();
            Some((
                name,
                began.and_then(parse_time),
                Upload { key: key?.to_owned(), id: id?.to_owned(), etags: Vec::new() },
            ))
        };
        Ok(elements(&xml, "Upload").into_iter().filter_map(parse).collect())
    }

    /// Lists all objects below the prefix, a page at a time.
    pub async fn list_page(&self, token: Option<String>) -> Result<ObjectPage> {
        let mut action = self.bucket.list_objects_v2(Some(&self.credentials));
        action.with_prefix(self.prefix.clone());
        if let Some(token) = token {
            action.with_continuation_token(token);
        }
        let response =
            check_status("list objects", self.send(sign(action, Vec::new(), Bytes::new())).await?)?;
        let page = ListObjectsV2::parse_response(&text(&response)).map_err(|_| invalid("list of objects"))?;

        let objects = page.contents.iter().filter_map(|object| {
            let name = object.key.strip_prefix(&self.prefix)?.to_owned();
            Some((name, object.last_modified.and_then(|at| u64::try_from(at.as_millisecond()).ok())))
        });
        Ok(ObjectPage { objects: objects.collect(), next: page.next_continuation_token.clone() })
    }
}
